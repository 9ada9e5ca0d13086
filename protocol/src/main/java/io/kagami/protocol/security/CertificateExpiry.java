package io.kagami.protocol.security;

import java.time.Instant;
import java.util.Optional;

/**
 * When the first certificate of each configured store expires.
 *
 * @param keyStore covers the certificate chains of the keys
 * @param trustStore empty if the JVM's trust store applies
 */
public record CertificateExpiry(Optional<Instant> keyStore, Optional<Instant> trustStore) {}
