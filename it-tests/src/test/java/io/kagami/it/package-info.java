/** Checks of the whole source tree. The subpackages test the distribution against real Kafka brokers and clients. */
package io.kagami.it;
