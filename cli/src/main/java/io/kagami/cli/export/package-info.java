/**
 * Exports topics as segment files for Apache Kafka. {@link io.kagami.cli.export.PartitionExport} reads a partition with a {@code LeaderReader} and passes
 * its committed batches to a {@code SegmentWriter}. {@link io.kagami.cli.export.ExportDirectory} publishes all partitions at once.
 */
package io.kagami.cli.export;
