/**
 * Reads server, mirror and client properties files. {@link io.kagami.protocol.config.PropertiesFile} decodes a file,
 * parses its lines and resolves config providers; {@link io.kagami.protocol.config.KeyReview} then decides which keys of
 * a client or mirror are used, ignored or refused. No message of this package contains a value that may be secret.
 */
package io.kagami.protocol.config;
