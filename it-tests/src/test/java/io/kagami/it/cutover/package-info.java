/** Applications that move from Apache Kafka one instance at a time, while Kagami forwards their writes. */
package io.kagami.it.cutover;
