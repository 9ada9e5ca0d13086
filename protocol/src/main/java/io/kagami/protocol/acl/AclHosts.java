package io.kagami.protocol.acl;

import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.util.Optional;

/** Matches the host of an ACL: the wildcard, an IP address, or a CIDR range. Host names are never resolved. */
public final class AclHosts {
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

        boolean contains(String client) {
            byte[] address = NetUtil.createByteArrayFromIpAddressString(client);
            return address != null
                    && address.length == addressBytes
                    && new BigInteger(1, address).shiftRight(hostBits).equals(network);
        }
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
