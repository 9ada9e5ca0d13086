package io.kagami.broker.bucket.store;

import static io.kagami.broker.bucket.store.StoreChecks.assertFails;
import static io.kagami.broker.bucket.store.StoreChecks.everyCall;
import static io.kagami.broker.bucket.store.StoreChecks.keys;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.kagami.broker.bucket.store.BucketException.Kind;
import io.kagami.broker.config.BucketConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The S3 store against a server that follows a script. */
@Timeout(120)
class FaultyS3Test {
    private static final Duration PATIENT = Duration.ofMinutes(10);
    private static final Duration HASTY = Duration.ofMillis(300);
    private static final String FACTS = "<Size>3</Size><LastModified>2027-01-01T00:00:00Z</LastModified>";

    private record Request(String query, Headers headers, String body, int port) {}

    @TempDir
    Path dir;

    private final List<Request> requests = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private volatile HttpHandler handler;
    private HttpServer server;
    private Path credentials;
    private ObjectStore store;

    @BeforeEach
    void start() throws IOException {
        System.setProperty("aws.disableEc2Metadata", "true");
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(threads);
        server.createContext("/bucket", exchange -> handler.handle(exchange));
        server.start();
        credentials = dir.resolve("credentials");
        writeKeys("canary");
        store = open(credentials.toString(), false, PATIENT);
    }

    @AfterEach
    void stop() {
        store.close();
        released.complete(null);
        server.stop(0);
        threads.shutdown();
    }

    @ParameterizedTest
    @CsvSource({
        "404, NoSuchKey, MISSING",
        "404, NoSuchBucket, MISCONFIGURED",
        "404, , MISCONFIGURED",
        "403, AccessDenied, DENIED",
        "403, NoSuchKey, DENIED",
        "403, , DENIED",
        "400, ExpiredToken, DENIED",
        "403, InvalidObjectState, MISCONFIGURED",
        "301, PermanentRedirect, MISCONFIGURED",
        "400, RequestTimeout, UNAVAILABLE",
        "400, BadDigest, UNAVAILABLE",
        "416, InvalidRange, DAMAGED",
        "429, , THROTTLED",
        "503, SlowDown, THROTTLED",
        "400, KMS.DisabledException, MISCONFIGURED",
        "400, ThrottlingException, THROTTLED",
        "503, , UNAVAILABLE",
        "500, InternalError, UNAVAILABLE"
    })
    void anErrorHasItsKindAndNoSecret(int status, String code, Kind kind) {
        script(code == null ? reply(status, "<html>canary-token<br></html>") : error(status, code));
        assertThat(assertFails(kind, () -> store.read("c/1", 1, ByteBuffer.allocate(1))))
                .hasMessageContaining("c/1")
                .hasMessageNotContaining("canary")
                .hasMessageNotContaining("\n")
                .hasNoCause();
        assertThat(requests).hasSizeBetween(1, S3Session.ATTEMPTS);
    }

    @Test
    void aRedirectIsNotFollowedButNamesTheRegion() {
        script(reply(301, "", "x-amz-bucket-region", "eu-north-1", "Location", endpoint() + "/bucket/other"));
        assertThat(assertFails(Kind.MISCONFIGURED, () -> store.get("c/1"))).hasMessageContaining("eu-north-1");
        assertThat(requests).hasSize(1);
    }

    @Test
    void aWebPageIsNoSuccess() {
        script(reply(200, "<html><body>Welcome</body></html>"));
        everyCall(store).forEach(call -> assertFails(Kind.MISCONFIGURED, call));
    }

    @Test
    void eachAttemptSendsTheWholeBodyWithOneSignedChecksum() throws Exception {
        script(error(503, "SlowDown"), HttpExchange::close, error(500, "InternalError"), object(""), deleted(""));
        store.put("c/1", List.of(UTF_8.encode("one"), UTF_8.encode("two")));
        assertThat(requests).extracting(Request::body).hasSize(4).containsOnly("onetwo");
        store.delete(List.of("c/1"));

        for (Request request : requests) {
            assertThat(Base64.getDecoder().decode(request.headers.getFirst("Content-MD5")))
                    .isEqualTo(MessageDigest.getInstance("MD5").digest(request.body.getBytes(UTF_8)));
            assertThat(request.headers.getFirst("Authorization")).contains("content-md5");
            assertThat(request.headers.getFirst("x-amz-content-sha256")).isEqualTo("UNSIGNED-PAYLOAD");
            assertThat(request.headers.keySet()).noneMatch(name -> name.contains("checksum"));
        }
    }

    /** Proxies such as Envoy refuse a request that offers one. */
    @Test
    void plainHttpOffersNoUpgradeToTls() throws IOException {
        script(object("one"));
        store.get("c/1");
        assertThat(requests.get(0).headers.getFirst("Upgrade")).isNull();
    }

    @Test
    void callsShareAConnection() throws IOException {
        script(object(""), object("one"), range("bytes 1-1/3", "n"), page(null));
        store.put("c/1", List.of(UTF_8.encode("one")));
        store.get("c/1");
        store.read("c/1", 1, ByteBuffer.allocate(1));
        keys(store, "");
        assertThat(requests.stream().map(Request::port).distinct()).hasSize(1);
    }

    @Test
    void aBrokenDownloadIsRepeatedAndIsNoDamage() throws IOException {
        HttpHandler broken = exchange -> {
            beginObject(exchange, 3);
            throw new IOException("the server closes the connection");
        };
        script(broken, object("one"), broken);
        ByteBuffer target = ByteBuffer.allocate(3);
        store.read("c/1", 0, target);
        assertThat(target.flip()).isEqualTo(UTF_8.encode("one"));
        assertFails(Kind.UNAVAILABLE, () -> store.get("c/1"));
    }

    @Test
    void adjacentRangesShareARequestAndArriveOnceDespiteARetry() throws IOException {
        HttpHandler broken = exchange -> {
            exchange.getResponseHeaders().add("Content-Range", "bytes 0-4/5");
            exchange.sendResponseHeaders(206, 5);
            exchange.getResponseBody().write("abc".getBytes(UTF_8));
            exchange.getResponseBody().flush();
            throw new IOException("the server closes the connection");
        };
        script(broken, range("bytes 0-4/5", "abcde"));
        List<String> ranges = new CopyOnWriteArrayList<>();
        store.readEach(
                "c/1",
                0,
                new int[] {2, 2, 1},
                () -> ByteBuffer.allocate(2),
                (index, bytes) -> ranges.add(index + "=" + UTF_8.decode(bytes)));
        assertThat(ranges).containsExactly("0=ab", "1=cd", "2=e");
        assertThat(requests).hasSize(2);
    }

    @Test
    void anotherRangeIsNotDelivered() {
        script(object("one"), range("bytes 0-0/3", "o"));
        assertFails(Kind.MISCONFIGURED, () -> store.read("c/1", 1, ByteBuffer.allocate(1)));
        assertFails(Kind.MISCONFIGURED, () -> store.read("c/1", 1, ByteBuffer.allocate(1)));
    }

    @Test
    void aHugeResponseIsNotHeldInMemory() {
        script(exchange -> beginObject(exchange, 1L << 40));
        assertFails(Kind.DAMAGED, () -> store.get("c/1"));
        script(exchange -> {
            exchange.sendResponseHeaders(200, 0);
            while (!released.isDone()) {
                exchange.getResponseBody().write(new byte[1 << 16]);
            }
        });
        assertFails(Kind.UNAVAILABLE, () -> keys(store, ""));
    }

    @Test
    void aListingContinuesAfterShortEmptyAndThrottledPages() throws IOException {
        script(page("t1", "c/", "c/1"), page("t2"), error(503, "SlowDown"), page(null, "c/2"));
        assertThat(keys(store, "c/0")).containsExactly("c/1", "c/2");
        assertThat(requests.get(0).query).contains("prefix=p/c/", "start-after=p/c/0");
        assertThat(requests.get(3).query).contains("continuation-token=t2");
    }

    @Test
    void anIncompleteOrUnsortedListingFails() {
        for (HttpHandler second : List.of(
                page("t1"),
                page("", "c/3"),
                page(null, "c/1"),
                page(null, "d/1"),
                reply(200, ""),
                error(404, "NoSuchKey"))) {
            script(page("t1", "c/2"), second);
            assertFails(Kind.MISCONFIGURED, () -> keys(store, ""));
        }
        script(reply(200, "<ListBucketResult><IsTruncated>false</IsTruncated><Contents>"));
        assertFails(Kind.UNAVAILABLE, () -> keys(store, ""));
    }

    @Test
    void theOldestVersionCanBeOnALaterPage() throws IOException {
        script(
                versions("v3", "<DeleteMarker><Key>p/c/1</Key><VersionId>v3</VersionId></DeleteMarker>"),
                versions("v2", version("c/1", "v2")),
                versions(null, version("c/1", "v1") + version("c/10", "v0")),
                object("one"));
        try (ObjectStore oldest = open(credentials.toString(), true, PATIENT)) {
            assertThat(oldest.get("c/1")).isEqualTo(UTF_8.encode("one"));
        }
        assertThat(requests.get(2).query).contains("key-marker=p/c/1", "version-id-marker=v2");
        assertThat(requests.get(3).query).isEqualTo("versionId=v1");
    }

    @Test
    void aListingOfObjectsIsNotTakenForOneWithoutVersions() {
        script(reply(
                200,
                "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>p/c/1</Key>" + FACTS
                        + "</Contents></ListBucketResult>"));
        try (ObjectStore oldest = open(credentials.toString(), true, PATIENT)) {
            assertFails(Kind.MISCONFIGURED, () -> keys(oldest, "c/"));
            assertFails(Kind.MISCONFIGURED, () -> oldest.get("c/1"));
        }
    }

    @Test
    void aVersionedBucketOfSeaweedFsIsListedByItsLatestVersions() throws IOException {
        script(
                reply(
                        200,
                        "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>",
                        "Server",
                        "SeaweedFS 4.18"),
                reply(200, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"),
                versions("v1", version("c/1", "v1")),
                versions(null, version("c/2", "latest") + version("c/2", "v1")));
        assertThat(keys(store, "")).containsExactly("c/2");
    }

    @Test
    void deletionsAreBatchedAndOneRefusedKeyFailsThem() {
        script(
                deleted("<Error><Key>p/c/7</Key><Code>NoSuchKey</Code></Error>"),
                deleted("<Error><Key>p/c/1001</Key><Code>AccessDenied</Code></Error>"));
        List<String> all = IntStream.range(0, 1_002).mapToObj(i -> "c/" + i).toList();
        assertThat(assertFails(Kind.DENIED, () -> store.delete(all))).hasMessageContaining("c/1001");
        assertThat(requests)
                .extracting(request -> request.body.split("<Key>").length - 1)
                .containsExactly(1_000, 2);

        script(error(200, "InternalError"));
        assertFails(Kind.UNAVAILABLE, () -> store.delete(List.of("c/1")));
    }

    @Test
    void expiredCredentialsAreReplacedWithoutARestart() throws IOException {
        script(error(400, "ExpiredToken"), object("one"));
        assertFails(Kind.DENIED, () -> store.get("c/1"));
        FileTime modified = Files.getLastModifiedTime(credentials);
        writeKeys("second");
        Files.setLastModifiedTime(credentials, modified);

        store.get("c/1");
        assertThat(requests.get(1).headers.getFirst("Authorization")).contains("second-id/", "/us-east-1/");
        assertThat(requests.get(1).headers.getFirst("x-amz-security-token")).isEqualTo("second-token");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "canary:canary",
                "[default]\naws_access_key_id=canary",
                "[default]\ncredential_process=canary"
            })
    void aWrongCredentialsFileIsNotQuoted(String text) throws IOException {
        Files.writeString(credentials, text);
        assertThat(assertFails(Kind.DENIED, () -> store.get("c/1"))).hasMessageNotContaining("canary");
    }

    @Test
    void theChainIsUsedOnlyIfItIsChosen() throws IOException {
        script(object("one"));
        System.setProperty("aws.accessKeyId", "chain-id");
        System.setProperty("aws.secretAccessKey", "chain-secret");
        try (ObjectStore absent = open(dir.resolve("absent").toString(), false, PATIENT);
                ObjectStore chain = open(BucketConfig.CHAIN, false, PATIENT)) {
            everyCall(absent).forEach(call -> assertFails(Kind.DENIED, call));
            assertThat(requests).isEmpty();
            chain.get("c/1");
            assertThat(requests.get(0).headers.getFirst("Authorization")).contains("chain-id/");
        } finally {
            System.clearProperty("aws.accessKeyId");
            System.clearProperty("aws.secretAccessKey");
        }
    }

    @Test
    void aServerThatStopsReadingFailsTheUpload() {
        try (ObjectStore hasty = connected(HASTY)) {
            handler = exchange -> released.join();
            assertFails(Kind.UNAVAILABLE, () -> hasty.put("c/1", List.of(ByteBuffer.allocate(16 << 20))));
            awaitNoRequestThread();
        }
    }

    @Test
    void aBodyThatTricklesFailsTheCall() {
        try (ObjectStore hasty = connected(HASTY)) {
            script(exchange -> {
                beginObject(exchange, 1 << 20);
                while (!released.isDone()) {
                    LockSupport.parkNanos(10_000_000);
                    exchange.getResponseBody().write(' ');
                    exchange.getResponseBody().flush();
                }
            });
            assertFails(Kind.UNAVAILABLE, () -> hasty.get("c/1"));
            assertFails(Kind.UNAVAILABLE, () -> keys(hasty, ""));
            awaitNoRequestThread();
        }
    }

    @Test
    void closingFailsTheCallsInFlightAndAllLaterOnes() throws Exception {
        script(exchange -> released.join());
        List<Future<BucketException>> calls = everyCall(store).stream()
                .map(call -> threads.submit(() -> assertFails(Kind.UNAVAILABLE, call)))
                .toList();
        await().atMost(PATIENT).until(() -> requests.size() == calls.size());

        store.close();
        for (Future<BucketException> call : calls) {
            call.get();
        }
        everyCall(store).forEach(call -> assertFails(Kind.UNAVAILABLE, call));
        awaitNoRequestThread();
        assertThat(requests).hasSameSizeAs(calls);
    }

    private static void awaitNoRequestThread() {
        await().until(() -> Thread.getAllStackTraces().values().stream()
                .flatMap(Stream::of)
                .noneMatch(frame -> frame.getClassName().equals(S3Session.class.getName())));
    }

    /** Only the store's deadline is short, so that no socket timeout can end a call. */
    private ObjectStore open(String keys, boolean oldestVersions, Duration timeout) {
        BucketConfig config = BucketConfig.of(
                Map.of("bucket.url", "s3://bucket/p", "bucket.endpoint", endpoint(), "bucket.credentials", keys));
        return new BoundedStore(new S3Backend(config, oldestVersions, PATIENT, Duration.ofMillis(1)), timeout);
    }

    private ObjectStore connected(Duration timeout) {
        script(object("one"));
        ObjectStore opened = open(credentials.toString(), false, timeout);
        await().atMost(PATIENT).ignoreExceptions().until(() -> opened.get("c/1").hasRemaining());
        return opened;
    }

    private String endpoint() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void writeKeys(String name) throws IOException {
        Files.writeString(credentials, """
                [default]\r
                aws_access_key_id = NAME-id # a comment
                aws_secret_access_key=NAME-secret
                aws_session_token = NAME-token
                [other]
                aws_access_key_id = other
                """.replace("NAME", name));
    }

    /** The last step repeats. */
    private void script(HttpHandler... steps) {
        AtomicInteger next = new AtomicInteger();
        handler = exchange -> {
            requests.add(new Request(
                    exchange.getRequestURI().getQuery(),
                    exchange.getRequestHeaders(),
                    new String(exchange.getRequestBody().readAllBytes(), UTF_8),
                    exchange.getRemoteAddress().getPort()));
            steps[Math.min(next.getAndIncrement(), steps.length - 1)].handle(exchange);
        };
    }

    private static HttpHandler reply(int status, String body, String... headers) {
        return exchange -> {
            for (int i = 0; i < headers.length; i += 2) {
                exchange.getResponseHeaders().add(headers[i], headers[i + 1]);
            }
            exchange.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
            exchange.getResponseBody().write(body.getBytes(UTF_8));
            exchange.close();
        };
    }

    private static void beginObject(HttpExchange exchange, long length) throws IOException {
        exchange.getResponseHeaders().add("ETag", "\"1\"");
        exchange.sendResponseHeaders(200, length);
        exchange.getResponseBody().write(' ');
        exchange.getResponseBody().flush();
    }

    private static HttpHandler object(String body) {
        return reply(200, body, "ETag", "\"1\"");
    }

    private static HttpHandler range(String range, String body) {
        return reply(206, body, "ETag", "\"1\"", "Content-Range", range);
    }

    private static HttpHandler error(int status, String code) {
        return reply(
                status,
                "<Error><Code>" + code + "</Code><Message>canary-id\ncanary-secret canary-token</Message></Error>");
    }

    private static HttpHandler deleted(String errors) {
        return reply(200, "<DeleteResult><Deleted><Key>p/c/1</Key></Deleted>" + errors + "</DeleteResult>");
    }

    private static HttpHandler page(String token, String... keys) {
        return reply(
                200,
                "<ListBucketResult><IsTruncated>" + (token != null) + "</IsTruncated>"
                        + (token == null ? "" : "<NextContinuationToken>" + token + "</NextContinuationToken>")
                        + Stream.of(keys)
                                .map(key -> "<Contents><Key>p/" + key + "</Key>" + FACTS + "</Contents>")
                                .collect(Collectors.joining())
                        + "</ListBucketResult>");
    }

    private static HttpHandler versions(String next, String entries) {
        return reply(
                200,
                "<ListVersionsResult><IsTruncated>" + (next != null) + "</IsTruncated>"
                        + (next == null
                                ? ""
                                : "<NextKeyMarker>p/c/1</NextKeyMarker><NextVersionIdMarker>" + next
                                        + "</NextVersionIdMarker>")
                        + entries + "</ListVersionsResult>");
    }

    private static String version(String key, String id) {
        return "<Version><Key>p/" + key + "</Key><VersionId>" + id + "</VersionId><IsLatest>" + id.equals("latest")
                + "</IsLatest>" + FACTS + "</Version>";
    }
}
