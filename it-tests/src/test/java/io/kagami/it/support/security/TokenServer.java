package io.kagami.it.support.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.kagami.it.support.Ports;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** An OAuth server on 127.0.0.1 with the client credentials grant, introspection and a JWKS endpoint. A client's secret is its {@link Canary#password}. */
public final class TokenServer implements AutoCloseable {
    public static final String AUDIENCE = "kafka";
    public static final String ISSUER = "token-server";
    /** The client whose tokens expire after a few seconds. All other tokens last an hour. */
    public static final String SHORT_LIVED_CLIENT = "short-lived";

    private record SigningKey(int id, KeyPair pair) {}

    private volatile SigningKey key = new SigningKey(1, RsaKeys.next());
    private volatile int shortLifetimeSeconds = 10;
    private volatile boolean jwksAvailable = true;
    private final AtomicInteger jwksRequests = new AtomicInteger();
    private final Map<String, Integer> issued = new ConcurrentHashMap<>();
    private final Map<String, String> activeClaims = new ConcurrentHashMap<>();
    private final HttpServer server;

    public TokenServer() throws IOException, GeneralSecurityException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), Ports.free()), 0);
        server.createContext("/token", this::grant);
        server.createContext("/jwks", this::publishKeys);
        server.createContext("/introspect", this::introspect);
        server.start();
    }

    public String tokenUrl() {
        return url("/token");
    }

    public String jwksUrl() {
        return url("/jwks");
    }

    public String introspectionUrl() {
        return url("/introspect");
    }

    /** Only introspection notices it. */
    public void revoke(String token) {
        activeClaims.remove(token);
    }

    public int tokensIssuedTo(String client) {
        return issued.getOrDefault(client, 0);
    }

    public int jwksRequests() {
        return jwksRequests.get();
    }

    /** Signs later tokens with a new key under a new key ID, and withdraws the previous key from the JWKS. */
    public void rotateKey() throws GeneralSecurityException {
        key = new SigningKey(key.id() + 1, RsaKeys.next());
    }

    public void setJwksAvailable(boolean available) {
        jwksAvailable = available;
    }

    /** Applies to {@link #SHORT_LIVED_CLIENT}. */
    public void setShortLifetime(int seconds) {
        shortLifetimeSeconds = seconds;
    }

    /** Returns a signed JWT whose subject is the client. */
    public String issue(String client) {
        return issue(client, client.equals(SHORT_LIVED_CLIENT) ? shortLifetimeSeconds : 3_600);
    }

    /** A negative lifetime gives a token that has expired. */
    public String issue(String client, int lifetimeSeconds) {
        return issue(client, lifetimeSeconds, AUDIENCE, ISSUER);
    }

    public String issue(String client, int lifetimeSeconds, String audience, String issuer) {
        SigningKey current = key;
        long now = Instant.now().getEpochSecond();
        long expiry = now + lifetimeSeconds;
        String header = "{\"alg\":\"RS256\",\"kid\":\"" + current.id() + "\"}";
        String claims = "{\"sub\":\"%s\",\"aud\":\"%s\",\"iss\":\"%s\",\"iat\":%d,\"exp\":%d}"
                .formatted(client, audience, issuer, now, expiry);
        String content = base64(header.getBytes(UTF_8)) + "." + base64(claims.getBytes(UTF_8));
        String token = content + "." + base64(sign(content, current.pair()));
        Canary.track(token.getBytes(UTF_8));
        activeClaims.put(token, claims);
        issued.merge(client, 1, Integer::sum);
        return token;
    }

    private static byte[] sign(String content, KeyPair keys) {
        try {
            Signature signature = Signature.getInstance("SHA256withRSA");
            signature.initSign(keys.getPrivate());
            signature.update(content.getBytes(UTF_8));
            return signature.sign();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Cannot sign a token", e);
        }
    }

    private void grant(HttpExchange exchange) throws IOException {
        String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
        String basic = exchange.getRequestHeaders().getFirst("Authorization").substring("Basic ".length());
        String[] client = new String(Base64.getDecoder().decode(basic), UTF_8).split(":", 2);
        if (form.contains("grant_type=client_credentials") && client[1].equals(Canary.password(client[0]))) {
            respond(exchange, 200, "{\"expires_in\":3600,\"access_token\":\"" + issue(client[0]) + "\"}");
        } else {
            respond(exchange, 401, "{\"error\":\"invalid_client\"}");
        }
    }

    private void introspect(HttpExchange exchange) throws IOException {
        String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
        String claims = activeClaims.get(form.replaceFirst("^token=([^&]*).*", "$1"));
        respond(exchange, 200, claims == null ? "{\"active\":false}" : "{\"active\":true," + claims.substring(1));
    }

    private void publishKeys(HttpExchange exchange) throws IOException {
        jwksRequests.incrementAndGet();
        boolean available = jwksAvailable;
        respond(exchange, available ? 200 : 503, available ? jwks() : "{}");
    }

    public String jwks() {
        SigningKey current = key;
        RSAPublicKey published = (RSAPublicKey) current.pair().getPublic();
        return "{\"keys\":[{\"kty\":\"RSA\",\"use\":\"sig\",\"kid\":\"%d\",\"n\":\"%s\",\"e\":\"%s\"}]}"
                .formatted(
                        current.id(),
                        base64(published.getModulus().toByteArray()),
                        base64(published.getPublicExponent().toByteArray()));
    }

    private String url(String path) {
        return "http://127.0.0.1:" + server.getAddress().getPort() + path;
    }

    private static void respond(HttpExchange exchange, int status, String json) throws IOException {
        byte[] body = json.getBytes(UTF_8);
        exchange.getResponseHeaders().set("Content-Type", "application/json");
        exchange.sendResponseHeaders(status, body.length);
        try (OutputStream out = exchange.getResponseBody()) {
            out.write(body);
        }
    }

    private static String base64(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
