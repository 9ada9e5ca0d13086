package io.kagami.it.bucket;

import io.kagami.broker.bucket.store.BucketException.Kind;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.it.support.Ports;
import io.kagami.it.support.S3Server;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.KeyMaterial;
import java.io.File;
import java.security.KeyStore;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

class S3ProxyStoreTest extends S3Contract {
    private final int tlsPort = Ports.free();
    private CertificateAuthority authority;

    @Override
    S3Server start() throws Exception {
        authority = new CertificateAuthority(TestDirs.fresh("s3proxy-ca"), "bucket");
        Map<String, String> files = authority.issue("s3", "127.0.0.1").keyStore("PKCS12");
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(
                KeyStore.getInstance(
                        new File(files.get("ssl.keystore.location")), KeyMaterial.STORE_PASSWORD.toCharArray()),
                files.getOrDefault("ssl.key.password", KeyMaterial.STORE_PASSWORD)
                        .toCharArray());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), null, null);
        return S3Server.s3Proxy("s3proxy-store", tlsPort, tls);
    }

    /** S3Proxy asks for the body before it checks the signature, and then breaks the connection of a large one. */
    @Override
    int refusedBytes() {
        return 100;
    }

    @Test
    void anUntrustedCertificateIsRefused() {
        try (ObjectStore untrusted = open(withTls())) {
            assertFails(Kind.MISCONFIGURED, () -> untrusted.get("c/1"));
        }
    }

    private Map<String, String> withTls() {
        Map<String, String> secure = new HashMap<>(settings);
        secure.put("bucket.endpoint", "https://127.0.0.1:" + tlsPort);
        return secure;
    }
}
