/** Produce requests: batch validation and appends. */
package io.kagami.broker.partition.api.produce;
