package io.kagami.protocol.security;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.PublicKey;
import java.util.Base64;
import java.util.stream.Stream;

/**
 * Converts a private key from PKCS#1 (RSA) or SEC1 (EC), which the JDK cannot read, to PKCS#8. The key itself is only wrapped. Bouncy Castle's
 * {@code PEMParser} would do this with three jars of 9.5 MB, a sixth of the distribution's libraries.
 */
final class Pkcs8 {
    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;
    private static final int LONG_LENGTH = 0x80;
    private static final byte[] VERSION_0 = {0x02, 1, 0};

    private Pkcs8() {}

    /** Takes and returns a PEM block whose content is on one line. */
    static InputStream convert(InputStream pem, PublicKey publicKey) throws IOException {
        String[] lines = new String(pem.readAllBytes(), StandardCharsets.ISO_8859_1).split("\n", 3);
        lines[1] = Base64.getEncoder().encodeToString(wrap(Base64.getDecoder().decode(lines[1]), publicKey));
        return new ByteArrayInputStream(String.join("\n", lines).getBytes(StandardCharsets.ISO_8859_1));
    }

    /** PKCS#8 only adds an algorithm identifier, which is also the first element of the encoded public key. */
    private static byte[] wrap(byte[] privateKey, PublicKey publicKey) {
        ByteBuffer encoded = ByteBuffer.wrap(publicKey.getEncoded());
        readHeader(encoded);
        byte[] algorithm = new byte[readHeader(encoded)];
        encoded.get(algorithm);
        return element(SEQUENCE, VERSION_0, element(SEQUENCE, algorithm), element(OCTET_STRING, privateKey));
    }

    /** Returns the length of the DER element's content. */
    private static int readHeader(ByteBuffer in) {
        int first = in.getShort() & 0xff;
        int length = first < LONG_LENGTH ? first : 0;
        for (int left = first - LONG_LENGTH; left > 0; left--) {
            length = (length << Byte.SIZE) | (in.get() & 0xff);
        }
        return length;
    }

    private static byte[] element(int tag, byte[]... parts) {
        int length = Stream.of(parts).mapToInt(part -> part.length).sum();
        int lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(length | 1) / Byte.SIZE;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length >= LONG_LENGTH) {
            out.write(LONG_LENGTH | lengthBytes);
        }
        for (int i = lengthBytes - 1; i >= 0; i--) {
            out.write(length >> (i * Byte.SIZE));
        }
        Stream.of(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }
}
