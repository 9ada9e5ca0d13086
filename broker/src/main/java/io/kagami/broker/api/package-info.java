/** The handler contract and the types that handlers share. Each subpackage serves one family of Kafka requests. */
package io.kagami.broker.api;
