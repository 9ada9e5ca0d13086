/**
 * TLS and SASL for outgoing connections, configured with Kafka's client keys. {@link io.kagami.protocol.security.ClientSecurity} is the entry point,
 * and {@link io.kagami.protocol.security.SecurityPolicy} limits what a configuration may load. Only this package uses Kafka's security classes.
 */
package io.kagami.protocol.security;
