/**
 * The status of mirrors as data. Brokers store and exchange a {@link io.kagami.protocol.status.Notice}, and programs act on its code.
 * {@link io.kagami.protocol.status.StatusCode} and {@link io.kagami.protocol.status.Remedy} hold the sentences for responses, logs, the status page and the CLI.
 * Every view prints and ranks topics from a {@link io.kagami.protocol.status.TopicSummary}.
 */
package io.kagami.protocol.status;
