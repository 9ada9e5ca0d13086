package io.kagami.protocol.acl;

import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Matches the host of an ACL: the wildcard, an IP address, or a CIDR range. Host names are never resolved. */
public final class AclHosts {
    /** No client has this address. */
    public static final String NONE = "none";

    private AclHosts() {}

    private record Subnet(BigInteger network, int addressBytes, int hostBits) {
        static Optional<Subnet> parse(String cidr) {
            int slash = cidr.indexOf('/');
            byte[] address = NetUtil.createByteArrayFromIpAddressString(cidr.substring(0, slash));
            String length = cidr.substring(slash + 1);
            if (address == null
                    || length.isEmpty()
                    || length.length() > 3
                    || !length.chars().allMatch(c -> c >= '0' && c <= '9')) {
                return Optional.empty();
            }
            int hostBits = address.length * Byte.SIZE - Integer.parseInt(length);
            return hostBits < 0
                    ? Optional.empty()
                    : Optional.of(
                            new Subnet(new BigInteger(1, address).shiftRight(hostBits), address.length, hostBits));
        }

        /** Its first address, and the one after its last. */
        List<String> firstAndNext() {
            return Stream.of(network, network.add(BigInteger.ONE))
                    .map(number -> number.shiftLeft(hostBits))
                    .filter(address -> address.bitLength() <= addressBytes * Byte.SIZE)
                    .map(this::text)
                    .toList();
        }

        /** As {@code InetAddress.getHostAddress()} writes it. */
        private String text(BigInteger address) {
            boolean ipv4 = addressBytes == Integer.BYTES;
            int bits = ipv4 ? Byte.SIZE : Short.SIZE;
            StringJoiner text = new StringJoiner(ipv4 ? "." : ":");
            for (int shift = addressBytes * Byte.SIZE - bits; shift >= 0; shift -= bits) {
                int part = address.shiftRight(shift).intValue() & ((1 << bits) - 1);
                text.add(ipv4 ? Integer.toString(part) : Integer.toHexString(part));
            }
            return text.toString();
        }

        boolean contains(String client) {
            byte[] address = NetUtil.createByteArrayFromIpAddressString(client);
            return address != null
                    && address.length == addressBytes
                    && new BigInteger(1, address).shiftRight(hostBits).equals(network);
        }
    }

    public static boolean isRange(String host) {
        return host.contains("/");
    }

    /** Client addresses such that every other address matches the same of these hosts as one of them. */
    public static Set<String> samples(Collection<String> hosts) {
        Set<String> samples = new HashSet<>();
        Stream.concat(Stream.of("0.0.0.0/0", "::/0"), hosts.stream()).distinct().forEach(host -> {
            byte[] single = NetUtil.createByteArrayFromIpAddressString(host);
            Optional<Subnet> subnet = isRange(host)
                    ? Subnet.parse(host)
                    : Optional.ofNullable(single).map(bytes -> new Subnet(new BigInteger(1, bytes), bytes.length, 0));
            subnet.ifPresent(found -> samples.addAll(found.firstAndNext()));
        });
        return samples;
    }

    static boolean isValid(String host) {
        return !host.isEmpty() && (!host.contains("/") || Subnet.parse(host).isPresent());
    }

    /** As in Kafka, a single address is compared as text with {@code InetAddress.getHostAddress()}. */
    public static boolean matches(String host, String client) {
        return host.equals(Acl.WILDCARD)
                || host.equals(client)
                || (host.contains("/")
                        && Subnet.parse(host)
                                .filter(subnet -> subnet.contains(client))
                                .isPresent());
    }
}
