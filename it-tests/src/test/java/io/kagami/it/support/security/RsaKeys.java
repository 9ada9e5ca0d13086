package io.kagami.it.support.security;

import static java.math.BigInteger.ONE;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.RSAKeyGenParameterSpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/** Distinct RSA keys for tests only. They are insecure, because they share their primes, which a JVM without the optimizing compiler finds slowly. */
final class RsaKeys {
    private static final int BITS = 2048;
    private static final BigInteger EXPONENT = RSAKeyGenParameterSpec.F4;
    private static final List<BigInteger> PRIMES = new ArrayList<>();
    private static final Queue<KeyPair> UNUSED = new ArrayDeque<>();

    private RsaKeys() {}

    static synchronized KeyPair next() throws GeneralSecurityException {
        if (UNUSED.isEmpty()) {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
            generator.initialize(new RSAKeyGenParameterSpec(BITS, EXPONENT));
            RSAPrivateCrtKey key =
                    (RSAPrivateCrtKey) generator.generateKeyPair().getPrivate();
            add(key.getPrimeP());
            add(key.getPrimeQ());
        }
        return UNUSED.remove();
    }

    private static void add(BigInteger prime) throws GeneralSecurityException {
        for (BigInteger other : PRIMES) {
            if (prime.multiply(other).bitLength() == BITS) {
                UNUSED.add(keyPair(prime.max(other), prime.min(other)));
            }
        }
        PRIMES.add(prime);
    }

    private static KeyPair keyPair(BigInteger p, BigInteger q) throws GeneralSecurityException {
        BigInteger modulus = p.multiply(q);
        BigInteger d = EXPONENT.modInverse(p.subtract(ONE).multiply(q.subtract(ONE)));
        KeyFactory factory = KeyFactory.getInstance("RSA");
        return new KeyPair(
                factory.generatePublic(new RSAPublicKeySpec(modulus, EXPONENT)),
                factory.generatePrivate(new RSAPrivateCrtKeySpec(
                        modulus, EXPONENT, d, p, q, d.mod(p.subtract(ONE)), d.mod(q.subtract(ONE)), q.modInverse(p))));
    }
}
