package io.kagami.protocol.security;

import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/**
 * When the first certificate of each configured store expires.
 *
 * @param keyStore covers the certificate chains of the keys
 * @param trustStore empty if the JVM's trust store applies
 */
public record CertificateExpiry(Optional<Instant> keyStore, Optional<Instant> trustStore) {
    static final CertificateExpiry NONE = new CertificateExpiry(Optional.empty(), Optional.empty());

    static CertificateExpiry of(Collection<Certificate> chains, Collection<Certificate> trusted) {
        return new CertificateExpiry(earliest(chains), earliest(trusted));
    }

    private static Optional<Instant> earliest(Collection<Certificate> certificates) {
        return certificates.stream()
                .filter(X509Certificate.class::isInstance)
                .map(certificate ->
                        ((X509Certificate) certificate).getNotAfter().toInstant())
                .min(Comparator.naturalOrder());
    }
}
