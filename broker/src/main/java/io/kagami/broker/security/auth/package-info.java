/** Authenticates client connections with TLS and SASL, and gives each its access rights. */
package io.kagami.broker.security.auth;
