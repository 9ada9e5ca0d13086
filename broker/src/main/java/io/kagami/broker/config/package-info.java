/**
 * Configuration. {@code BrokerKey} and {@code TopicKey} define each key once. {@code ServerFile} validates a properties file against them.
 * The root package builds {@code BrokerConfig} from that file, and this package sees the result only as a {@code StaticConfig}.
 * {@code ImageConfig} first turns the variables of the container image into overrides, with the {@code Image} and {@code Bitnami} classes.
 * The other classes describe and alter one config resource type each.
 */
package io.kagami.broker.config;
