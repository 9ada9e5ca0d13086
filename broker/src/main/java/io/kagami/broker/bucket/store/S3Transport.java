package io.kagami.broker.bucket.store;

import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProxySelector;
import java.time.Duration;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

/** Adds two bounds to the SDK's HTTP client: the size of the documents that are parsed in memory, and the end of a connection with its {@link Call}. */
final class S3Transport implements SdkHttpClient {
    /** A page has 1,000 keys of up to 1,024 bytes. */
    private static final int DOCUMENT_BYTES_MAX = 8 << 20;

    private final SdkHttpClient http;
    private final Supplier<Call> currentCall;

    S3Transport(Duration timeout, Supplier<Call> currentCall) {
        this.currentCall = currentCall;
        // These timeouts leave time for another attempt. Connections expire, so that they follow changes in DNS.
        http = Apache5HttpClient.builder()
                .connectionTimeout(timeout.dividedBy(6))
                .socketTimeout(timeout.multipliedBy(2).dividedBy(3))
                .connectionTimeToLive(Duration.ofMinutes(2))
                .maxConnections(BoundedStore.THREADS)
                .useIdleConnectionReaper(false)
                .expectContinueEnabled(false)
                // The JVM's proxy settings apply. The SDK would also read variables, and ignore https.proxyHost.
                .proxyConfiguration(ProxyConfiguration.builder()
                        .useSystemPropertyValues(false)
                        .useEnvironmentVariableValues(false)
                        .build())
                .httpRoutePlanner(new SystemDefaultRoutePlanner(ProxySelector.getDefault()))
                .build();
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest execution) {
        SdkHttpRequest signed = execution.httpRequest();
        ExecutableHttpRequest request = http.prepareRequest(execution);
        boolean getsObject = signed.method() == SdkHttpMethod.GET
                && signed.rawQueryParameters().keySet().stream()
                        .allMatch(Set.of("versionId", GoogleGenerations.PARAMETER)::contains);
        return new ExecutableHttpRequest() {
            @Override
            public HttpExecuteResponse call() throws IOException {
                currentCall.get().onEnd(request::abort);
                return execute(request, getsObject);
            }

            @Override
            public void abort() {
                request.abort();
            }
        };
    }

    @Override
    public void close() {
        http.close();
    }

    private static HttpExecuteResponse execute(ExecutableHttpRequest request, boolean getsObject) throws IOException {
        HttpExecuteResponse response = request.call();
        InputStream content =
                response.responseBody().map(InputStream.class::cast).orElseGet(InputStream::nullInputStream);
        InputStream body = new FilterInputStream(content) {
            // Does not wait for the rest. A connection whose body was read to its end is back in the pool, and stays
            // open.
            @Override
            public void close() {
                request.abort();
            }
        };
        boolean streams = getsObject && response.httpResponse().isSuccessful();
        return HttpExecuteResponse.builder()
                .response(response.httpResponse())
                .responseBody(AbortableInputStream.create(streams ? body : document(body), request))
                .build();
    }

    private static InputStream document(InputStream body) throws IOException {
        try (body) {
            byte[] bytes = body.readNBytes(DOCUMENT_BYTES_MAX);
            if (bytes.length == DOCUMENT_BYTES_MAX) {
                throw new IOException("the response is too large");
            }
            return new ByteArrayInputStream(bytes);
        }
    }
}
