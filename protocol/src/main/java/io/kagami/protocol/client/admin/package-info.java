/** Admin requests to any Kafka cluster: each is built and read in one place, and one driver routes, splits and paces them. */
package io.kagami.protocol.client.admin;
