/** Fetch, ListOffsets and OffsetForLeaderEpoch requests, and fetch sessions. */
package io.kagami.broker.partition.api.fetch;
