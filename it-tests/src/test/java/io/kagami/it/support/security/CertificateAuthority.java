package io.kagami.it.support.security;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/** A self-signed CA that issues certificates while a test runs. */
public final class CertificateAuthority {
    private static final Duration VALIDITY = Duration.ofDays(90);

    private final Path dir;
    private final String name;
    private final KeyPair keys = RsaKeys.next();
    private final AtomicLong serial = new AtomicLong();
    private final KeyMaterial root;

    /** @param dir receives the key stores and trust stores */
    public CertificateAuthority(Path dir, String name) throws IOException, GeneralSecurityException {
        this(dir, name, VALIDITY);
    }

    public CertificateAuthority(Path dir, String name, Duration remaining)
            throws IOException, GeneralSecurityException {
        this.dir = Files.createDirectories(dir).toAbsolutePath();
        this.name = name;
        this.root = sign(
                builder(name, keys, remaining)
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(true)),
                keys);
    }

    /** The CA's own certificate, for trust stores. */
    public KeyMaterial root() {
        return root;
    }

    /** The PEM text that trusts these CAs. */
    public static String bundle(CertificateAuthority... trusted) throws GeneralSecurityException {
        StringBuilder pem = new StringBuilder();
        for (CertificateAuthority ca : trusted) {
            pem.append(ca.root.certificatePem());
        }
        return pem.toString();
    }

    public KeyMaterial issue(String commonName, String... hosts) throws IOException, GeneralSecurityException {
        return leaf(commonName, RsaKeys.next(), VALIDITY, hosts);
    }

    public KeyMaterial issue(String commonName, Duration remaining, String... hosts)
            throws IOException, GeneralSecurityException {
        return leaf(commonName, RsaKeys.next(), remaining, hosts);
    }

    public KeyMaterial issueExpired(String commonName, String... hosts) throws IOException, GeneralSecurityException {
        return leaf(commonName, RsaKeys.next(), Duration.ofDays(-1), hosts);
    }

    public KeyMaterial crossSign(CertificateAuthority other, Duration remaining)
            throws IOException, GeneralSecurityException {
        return sign(
                builder(other.name, other.keys, remaining)
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(true)),
                other.keys);
    }

    public KeyMaterial issueEd25519(String commonName, String... hosts) throws IOException, GeneralSecurityException {
        return leaf(commonName, KeyPairGenerator.getInstance("Ed25519").generateKeyPair(), VALIDITY, hosts);
    }

    public KeyMaterial issueEc(String commonName, String... hosts) throws IOException, GeneralSecurityException {
        return leaf(commonName, KeyPairGenerator.getInstance("EC").generateKeyPair(), VALIDITY, hosts);
    }

    /** The certificate names its host as the common name, and is not valid for clients. */
    public KeyMaterial issueForServersOnly(String host) throws IOException, GeneralSecurityException {
        KeyPair subject = RsaKeys.next();
        return sign(
                builder(host, subject, VALIDITY)
                        .addExtension(
                                Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth)),
                subject);
    }

    private KeyMaterial leaf(String commonName, KeyPair subject, Duration remaining, String... hosts)
            throws IOException, GeneralSecurityException {

        X509v3CertificateBuilder builder = builder(commonName, subject, remaining);
        if (hosts.length > 0) {
            GeneralName[] names = Stream.of(hosts)
                    .map(host -> new GeneralName(
                            IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
                    .toArray(GeneralName[]::new);
            builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
        }
        return sign(builder, subject);
    }

    private X509v3CertificateBuilder builder(String commonName, KeyPair subject, Duration remaining) {
        Instant now = Instant.now();
        return new JcaX509v3CertificateBuilder(
                new X500Name("CN=" + name),
                BigInteger.valueOf(serial.incrementAndGet()),
                Date.from(now.minus(VALIDITY)),
                Date.from(now.plus(remaining)),
                new X500Name("CN=" + commonName),
                subject.getPublic());
    }

    private KeyMaterial sign(X509v3CertificateBuilder builder, KeyPair subject) throws GeneralSecurityException {
        try {
            X509Certificate certificate = new JcaX509CertificateConverter()
                    .getCertificate(
                            builder.build(new JcaContentSignerBuilder("SHA256withRSA").build(keys.getPrivate())));
            return new KeyMaterial(dir, subject.getPrivate(), certificate);
        } catch (OperatorCreationException e) {
            throw new GeneralSecurityException("Cannot sign a certificate", e);
        }
    }
}
