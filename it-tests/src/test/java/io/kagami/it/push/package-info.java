/** The return to Apache Kafka at identical offsets: pushes, handovers and exports. */
package io.kagami.it.push;
