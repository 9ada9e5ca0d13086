/** Reads the files of Apache Kafka's metadata log, for an adoption and for the import of users. */
package io.kagami.protocol.kraft;
