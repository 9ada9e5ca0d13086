package io.kagami.protocol.security;

import io.kagami.protocol.status.StatusCode;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Certificate chains, and the CAs that are trusted beside them.
 *
 * @param trusted empty if the JVM's trust store applies
 */
public record Certificates(List<List<X509Certificate>> chains, List<X509Certificate> trusted) {
    static final Certificates NONE = new Certificates(List.of(), List.of());

    private static final Duration WARNING_PERIOD = Duration.ofDays(14);
    private static final int FINGERPRINT_BYTES = 16;
    private static final String AUTHORITY_KEY_IDENTIFIER = "2.5.29.35";

    /**
     * A certificate that is invalid or expires soon.
     *
     * @param fatal whether it is invalid, and no other certificate can take its place
     */
    public record Problem(StatusCode code, boolean fatal, boolean inTrustStore, String subject, Instant time) {}

    /** What the validity periods say about the handshakes with a key store. */
    public enum Validity {
        VALID,
        /** An issuer or one of several keys is invalid. A client may trust another copy of that issuer, or get another key. */
        UNKNOWN,
        /** No key has a valid certificate. */
        INVALID
    }

    static List<X509Certificate> x509(List<Certificate> certificates) {
        return certificates.stream()
                .filter(X509Certificate.class::isInstance)
                .map(X509Certificate.class::cast)
                .toList();
    }

    public CertificateExpiry expiry() {
        return new CertificateExpiry(earliest(presented()), earliest(trusted.stream()));
    }

    private static Optional<Instant> earliest(Stream<X509Certificate> certificates) {
        return certificates.map(Certificates::end).min(Comparator.naturalOrder());
    }

    Stream<X509Certificate> presented() {
        return chains.stream().flatMap(List::stream).distinct();
    }

    public Validity validity(Instant now) {
        if (holdsForAllChains(chain -> !isValid(chain.get(0), now))) {
            return Validity.INVALID;
        }
        return presented().allMatch(certificate -> isValid(certificate, now))
                        && problemsOfServers(now).stream().noneMatch(Problem::fatal)
                ? Validity.VALID
                : Validity.UNKNOWN;
    }

    /** For the chains of a key store, of which a handshake needs only one. */
    public List<Problem> problems(Instant now) {
        return problems(now, this::holdsForAllChains);
    }

    /** @param fails whether connections fail, given a test for a broken chain */
    private List<Problem> problems(Instant now, Predicate<Predicate<List<X509Certificate>>> fails) {
        List<Problem> problems = new ArrayList<>();
        boolean lacksLeaf = fails.test(chain -> !isValid(chain.get(0), now));
        presented().forEach(certificate -> fault(certificate, now)
                .ifPresent(code -> problems.add(problem(certificate, code, lacksLeaf && isLeaf(certificate), false))));
        // Bundles often hold expired CAs that nothing uses.
        List<X509Certificate> valid =
                trusted.stream().filter(ca -> isValid(ca, now)).toList();
        for (X509Certificate ca : trusted) {
            fault(ca, now).ifPresent(code -> {
                boolean needed = valid.isEmpty()
                        || fails.test(chain ->
                                anchors(ca, chain) && valid.stream().noneMatch(other -> anchors(other, chain)));
                problems.add(problem(ca, code, needed, true));
            });
        }
        return problems;
    }

    /** For chains that are all in use, such as those that the brokers of a cluster have presented. */
    public List<Problem> problemsOfServers(Instant now) {
        return problems(now, broken -> chains.stream().anyMatch(broken));
    }

    private boolean holdsForAllChains(Predicate<List<X509Certificate>> test) {
        return !chains.isEmpty() && chains.stream().allMatch(test);
    }

    private boolean isLeaf(X509Certificate certificate) {
        return chains.stream().anyMatch(chain -> chain.get(0).equals(certificate));
    }

    private static Problem problem(X509Certificate certificate, StatusCode code, boolean needed, boolean inTrustStore) {
        String subject = certificate.getSubjectX500Principal().getName();
        return new Problem(
                code,
                needed && code != StatusCode.CERTIFICATE_EXPIRING,
                inTrustStore,
                subject.isEmpty() ? "serial=" + certificate.getSerialNumber().toString(16) : subject,
                code == StatusCode.CERTIFICATE_NOT_YET_VALID ? start(certificate) : end(certificate));
    }

    private static Optional<StatusCode> fault(X509Certificate certificate, Instant now) {
        if (!isValid(certificate, now)) {
            return Optional.of(
                    now.isAfter(end(certificate))
                            ? StatusCode.CERTIFICATE_EXPIRED
                            : StatusCode.CERTIFICATE_NOT_YET_VALID);
        }
        return isValid(certificate, now.plus(WARNING_PERIOD))
                ? Optional.empty()
                : Optional.of(StatusCode.CERTIFICATE_EXPIRING);
    }

    static boolean isValid(X509Certificate certificate, Instant at) {
        return !at.isBefore(start(certificate)) && !at.isAfter(end(certificate));
    }

    private static Instant start(X509Certificate certificate) {
        return certificate.getNotBefore().toInstant();
    }

    private static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    /** Whether these stores trust every CA of the earlier ones, and their chains still lead to the same CAs. */
    boolean keepsCasOf(Certificates earlier) {
        return trustedFingerprints().containsAll(earlier.trustedFingerprints())
                && fingerprints(issuers()).containsAll(fingerprints(earlier.issuers()));
    }

    /** Whether the earlier trust store accepted the earlier chains, and neither their CAs nor this trust store accept these. */
    boolean leavesTrustOf(Certificates earlier) {
        return earlier.trusts(earlier) && !trusts(this) && earlier.issuers().noneMatch(this::leadsTo);
    }

    /** Whether this trust store has a CA of the other's chains. */
    boolean trusts(Certificates other) {
        return trusted.stream().anyMatch(other::leadsTo);
    }

    private boolean leadsTo(X509Certificate ca) {
        return chains.stream().anyMatch(chain -> anchors(ca, chain));
    }

    /** Whether the chains of both lead to the same root CAs, as far as their stores tell. */
    public boolean hasRootsOf(Certificates other) {
        List<X509Certificate> known = Stream.of(this, other)
                .flatMap(each -> Stream.concat(each.trusted.stream(), each.presented()))
                .toList();
        return roots(known).equals(other.roots(known));
    }

    private Set<String> roots(List<X509Certificate> known) {
        return chains.stream().map(chain -> root(chain.get(0), known)).collect(Collectors.toSet());
    }

    /** A root that is in no store is known only by its name and its key identifier. */
    private static String root(X509Certificate certificate, List<X509Certificate> known) {
        if (hasSigned(certificate, certificate)) {
            return fingerprints(Stream.of(certificate)).get(0);
        }
        List<X509Certificate> others =
                known.stream().filter(each -> !each.equals(certificate)).toList();
        return others.stream()
                .filter(ca -> hasSigned(ca, certificate))
                .findFirst()
                .map(ca -> root(ca, others))
                .orElseGet(() -> certificate.getIssuerX500Principal().getName()
                        + Arrays.toString(certificate.getExtensionValue(AUTHORITY_KEY_IDENTIFIER)));
    }

    List<String> trustedFingerprints() {
        return fingerprints(trusted.stream());
    }

    /** Whoever trusts one of these accepts the chains. */
    List<String> chainFingerprints() {
        return fingerprints(Stream.concat(issuers(), presented()));
    }

    private Stream<X509Certificate> issuers() {
        return trusted.stream().filter(this::leadsTo);
    }

    private static boolean anchors(X509Certificate ca, List<X509Certificate> chain) {
        return chain.contains(ca) || chain.stream().anyMatch(certificate -> hasSigned(ca, certificate));
    }

    private static boolean hasSigned(X509Certificate ca, X509Certificate certificate) {
        if (!certificate.getIssuerX500Principal().equals(ca.getSubjectX500Principal())) {
            return false;
        }
        try {
            certificate.verify(ca.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false; // It is another CA of the same name.
        }
    }

    /** A fingerprint covers only the name and the key, so a CA that is merely extended keeps it. */
    private static List<String> fingerprints(Stream<X509Certificate> certificates) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            return certificates
                    .map(certificate -> {
                        digest.update(certificate.getSubjectX500Principal().getEncoded());
                        return HexFormat.of()
                                .formatHex(
                                        digest.digest(certificate.getPublicKey().getEncoded()), 0, FINGERPRINT_BYTES);
                    })
                    .distinct()
                    .toList();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM has no SHA-256", e);
        }
    }
}
