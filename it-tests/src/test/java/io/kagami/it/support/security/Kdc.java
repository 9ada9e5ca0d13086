package io.kagami.it.support.security;

import io.kagami.it.support.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kerby.kerberos.kerb.KrbException;
import org.apache.kerby.kerberos.kerb.server.SimpleKdcServer;

/** A Kerberos KDC on 127.0.0.1, inside the test JVM. */
public final class Kdc implements AutoCloseable {
    private static final String REALM = "KAGAMI.TEST";

    private final SimpleKdcServer server = new SimpleKdcServer();
    private final Path dir;
    private final Path config;

    /** @param dir receives the Kerberos configuration and the keytabs */
    public Kdc(Path dir) throws IOException, KrbException {
        this.dir = Files.createDirectories(dir);
        int port = Ports.free();
        server.setWorkDir(dir.toFile());
        server.setKdcRealm(REALM);
        server.setKdcHost("127.0.0.1");
        server.setAllowUdp(false);
        server.setKdcTcpPort(port);
        server.init();
        server.start();
        config = Files.write(
                dir.resolve("clients.conf"),
                List.of(
                        "[libdefaults]",
                        "default_realm = " + REALM,
                        "udp_preference_limit = 1",
                        "dns_lookup_kdc = false",
                        "dns_canonicalize_hostname = false",
                        "[realms]",
                        REALM + " = {",
                        "kdc = 127.0.0.1:" + port,
                        "}"));
    }

    /** The option that makes a JVM use this KDC. */
    public String jvmOption() {
        return "-Djava.security.krb5.conf=" + config;
    }

    /** Creates a principal and returns the JAAS config that logs it in from a keytab. */
    public synchronized String addPrincipal(String name) throws KrbException {
        String principal = name + "@" + REALM;
        Path keytab = dir.resolve(name.replace('/', '_') + ".keytab");
        server.createPrincipal(principal);
        server.exportPrincipal(principal, keytab.toFile());
        return Jaas.of(
                Jaas.KERBEROS,
                Map.of("useKeyTab", "true", "storeKey", "true", "keyTab", keytab.toString(), "principal", principal));
    }

    @Override
    public void close() throws KrbException {
        server.stop();
    }
}
