/** Stock clients and Kafka's own tools against a Kagami broker. */
package io.kagami.it.clients;
