package io.kagami.it.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.limits.RequestValues.Stretch;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.Api;
import io.kagami.protocol.ApiTable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends large, repeated and nested values for every array of every served API to a broker with a small heap. Each request must get a bounded
 * response or a closed connection, the broker must log no error, and a producer must keep running. {@code -Dseed} chooses another seed for the
 * full run, and {@code -Dapi} a regex of API names.
 */
class GeneratedRequestsIT {
    private static final int HUNG_MS = 60_000;
    private static final int CLOSED = -1;
    private static final long RESPONSE_BYTES_FREE = 16 << 20;
    private static final long RESPONSE_BYTES_PER_BYTE = 256;
    private static final List<Stretch> STRETCHES = List.of(Stretch.values()).subList(1, Stretch.values().length);

    /** The cases in which a handler must avoid a product of two sizes. Every run includes them. */
    private static final Map<String, Stretch> KNOWN = Map.of(
            "Produce/topic_data/partition_data",
            Stretch.DISTINCT,
            "Metadata/topics",
            Stretch.DISTINCT,
            "OffsetCommit/topics",
            Stretch.DISTINCT,
            "OffsetFetch/groups",
            Stretch.REPEATED,
            "ElectLeaders/topic_partitions/partitions",
            Stretch.LONG_PARENT,
            "AlterPartitionReassignments/topics/partitions",
            Stretch.LONG_PARENT,
            "DeleteAcls/filters",
            Stretch.REPEATED,
            "DeleteTopics/topics",
            Stretch.DISTINCT);

    private final Set<String> answered = new TreeSet<>();
    private PopulatedBroker broker;

    @Test
    @FullTier
    void aSampleOfTheRequestsLeavesTheBrokerServing() throws IOException {
        run(apis(), 1, 1);
    }

    static LongStream seeds() {
        return Long.getLong("seed") == null ? LongStream.rangeClosed(2, 3) : LongStream.of(Long.getLong("seed"));
    }

    @FullTier
    @ParameterizedTest
    @MethodSource("seeds")
    void everyStretchOfEveryArrayLeavesTheBrokerServing(long seed) throws IOException {
        // Replicas may take half of the heap, so each API that creates topics gets its own broker.
        Map<String, List<Api>> byBroker = apis().stream()
                .collect(Collectors.groupingBy(
                        api -> api.name().matches("Metadata|CreateTopics") ? api.name() : "",
                        TreeMap::new,
                        Collectors.toList()));
        for (List<Api> apis : byBroker.values()) {
            run(apis, seed, STRETCHES.size());
        }
    }

    private static List<Api> apis() {
        return ApiTable.SUPPORTED.stream()
                .filter(api -> api.name().matches(System.getProperty("api", ".*")))
                .sorted(Comparator.comparingInt(GeneratedRequestsIT::destructiveness))
                .toList();
    }

    private void run(List<Api> apis, long seed, int stretchesPerArray) throws IOException {
        try (PopulatedBroker populated = new PopulatedBroker("generated-" + seed)) {
            broker = populated;
            broker.start();
            String bootstrap = broker.process().bootstrap();
            Fill.create(bootstrap, "steady", 1, Map.of());
            try (SteadyLoad producer =
                    new SteadyLoad(ClientProperties.of("bootstrap.servers", bootstrap), "steady", 1)) {
                for (Api api : apis) {
                    exercise(api, new Random(seed * 1_000_003 + api.name().hashCode()), stretchesPerArray);
                    producer.awaitProgress();
                }
                producer.stopAndVerify();
            }
            assertThat(broker.process().httpStatus("/health/ready")).isEqualTo(200);
            assertThat(broker.process().logText().lines().filter(line -> line.contains(" ERROR ")))
                    .isEmpty();
        }
        assertThat(answered)
                .as("the APIs whose handlers were reached")
                .containsAll(apis.stream().map(Api::name).toList());
    }

    /** The APIs that remove state run last. */
    private static int destructiveness(Api api) {
        return api.name().equals("DeleteTopics")
                ? 2
                : api.name().matches(".*Delete.*|LeaveGroup|InitProducerId|EndTxn") ? 1 : 0;
    }

    private void exercise(Api api, Random random, int stretchesPerArray) {
        List<Short> versions = new ArrayList<>();
        for (short version = api.min(); version <= api.max(); version++) {
            versions.add(version);
        }
        Collections.shuffle(versions, random);
        Set<String> stretched = new TreeSet<>();
        for (short version : versions) {
            RequestValues plain = new RequestValues(broker, api, random, Stretch.NONE, "", 1);
            RequestGenerator.frame(api, version, plain);
            for (String array : plain.arrays().stream().filter(stretched::add).toList()) {
                int entries = (int) plain.arrays().stream()
                        .filter(other -> (other + "/").startsWith(array + "/"))
                        .count();
                List<Stretch> stretches = new ArrayList<>(STRETCHES);
                Collections.shuffle(stretches, random);
                stretches.sort(Comparator.comparing(stretch -> stretch != KNOWN.get(api.name() + array)));
                for (Stretch stretch : stretches.subList(0, stretchesPerArray)) {
                    send(
                            api,
                            version,
                            stretch + " " + array,
                            new RequestValues(broker, api, random, stretch, array, entries));
                }
            }
            for (int i = 0; i < stretchesPerArray; i++) {
                send(api, version, "EXTREME", new RequestValues(broker, api, random, Stretch.EXTREME, "", 1));
            }
            send(api, version, "NONE", plain);
        }
    }

    private void send(Api api, short version, String stretch, RequestValues values) {
        byte[] frame = RequestGenerator.frame(api, version, values);
        for (boolean stranger : List.of(true, false)) {
            String what = api.name() + " v" + version + " " + stretch + (stranger ? " without ACLs" : "");
            try (Socket socket = connect(api, stranger)) {
                long bytes = exchange(socket, frame);
                assertThat(bytes)
                        .as("the size of the response to %s", what)
                        .isLessThan(RESPONSE_BYTES_FREE + RESPONSE_BYTES_PER_BYTE * frame.length);
                if (bytes == CLOSED) {
                    assertThat(broker.process().httpStatus("/health/live"))
                            .as("the broker's health after %s", what)
                            .isEqualTo(200);
                } else if (!stranger) {
                    answered.add(api.name());
                }
            } catch (IOException e) {
                throw new AssertionError(
                        "The broker hangs or has ended at " + what + "; see "
                                + broker.process().log(),
                        e);
            }
        }
    }

    private Socket connect(Api api, boolean stranger) throws IOException {
        Socket socket = new Socket(
                InetAddress.getLoopbackAddress(),
                stranger ? broker.strangerPort() : broker.process().port());
        socket.setSoTimeout(HUNG_MS);
        socket.setTcpNoDelay(true);
        if (stranger) {
            prepare(socket, new SaslHandshakeRequestData().setMechanism("PLAIN"));
            prepare(
                    socket,
                    new SaslAuthenticateRequestData()
                            .setAuthBytes(Fill.bytes(("\0" + PopulatedBroker.STRANGER).repeat(2))));
        } else if (api.key() == ApiKeys.SHARE_ACKNOWLEDGE.id) {
            prepare(socket, new ShareFetchRequestData().setGroupId("share").setMemberId(broker.memberId(api.name())));
        }
        return socket;
    }

    private static void prepare(Socket socket, ApiMessage request) throws IOException {
        socket.getOutputStream().write(RawKafka.frame(ApiKeys.forId(request.apiKey()), (short) 1, 0, request));
        skipResponse(socket);
    }

    /** Returns the size of the response, or {@link #CLOSED}. */
    private static int exchange(Socket socket, byte[] frame) throws IOException {
        try {
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            out.writeInt(frame.length);
            out.write(frame);
            return skipResponse(socket);
        } catch (EOFException | SocketException refused) {
            return CLOSED;
        }
    }

    private static int skipResponse(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        int size = in.readInt();
        in.skipNBytes(size);
        return size;
    }
}
