package io.kagami.protocol.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.Request;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;

class RequestLimitsTest {
    private static final short VERSION = 1;

    private final RequestMemory memory = new RequestMemory(32 << 20);
    private EmbeddedChannel channel;

    /** Uses a new connection. Null if the request is refused. */
    private Request send(ApiMessage body, boolean fromBroker) {
        channel = new EmbeddedChannel(new ServerCodec(memory, () -> fromBroker));
        RequestHeaderData header =
                new RequestHeaderData().setRequestApiKey(body.apiKey()).setRequestApiVersion(VERSION);
        channel.writeInbound(
                RoundTripTest.theirs(header, Messages.requestHeaderVersion(body.apiKey(), VERSION), body, VERSION)
                        .skipBytes(Integer.BYTES));
        Request request = channel.readInbound();
        assertThat(channel.isOpen()).isEqualTo(request != null);
        return request;
    }

    private boolean accepts(ApiMessage body) {
        Request request = send(body, false);
        if (request != null) {
            request.release();
        }
        return request != null;
    }

    private static List<String> names(int count, IntFunction<String> name) {
        return IntStream.range(0, count).mapToObj(name).toList();
    }

    private static ApiMessage describe(int groups) {
        return new DescribeGroupsRequestData().setGroups(names(groups, i -> "group-" + i));
    }

    private static ApiMessage addPartitions(List<Integer> partitions) {
        AddPartitionsToTxnRequestData body = new AddPartitionsToTxnRequestData();
        body.v3AndBelowTopics()
                .add(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic().setPartitions(partitions));
        return body;
    }

    @Test
    void theHeapLimitsTheEntriesOfARequest() {
        assertThat(accepts(describe(50_000))).isTrue();
        assertThat(accepts(describe(70_000))).isFalse();
    }

    @Test
    void largeRequestsShareALimitThatSparesSmallOnesAndBrokers() {
        List<Request> open = List.of(send(describe(55_000), false), send(describe(55_000), false));

        assertThat(accepts(describe(20_000))).isFalse();
        assertThat(accepts(describe(1_000))).isTrue();
        send(describe(55_000), true).release();

        open.forEach(Request::release);
        assertThat(accepts(describe(55_000))).isTrue();
    }

    @Test
    void aRefusedRequestReturnsItsMemory() {
        for (int i = 0; i < 3; i++) {
            assertThat(accepts(addPartitions(Collections.nCopies(50_000, 7)))).isFalse();
        }
        assertThat(accepts(describe(55_000))).isTrue();
    }

    @Test
    void keysThatWouldPileUpInTheResponseAreRefused() {
        assertThat(accepts(addPartitions(Collections.nCopies(5_000, 7)))).isFalse();
        assertThat(accepts(addPartitions(IntStream.range(0, 50_000).boxed().toList())))
                .isFalse();
        assertThat(accepts(addPartitions(IntStream.range(0, 10_000).boxed().toList())))
                .isTrue();
        assertThat(accepts(new DeleteGroupsRequestData().setGroupsNames(names(50_000, i -> "group-" + i))))
                .isTrue();
    }

    @Test
    void differentNamesWithOneHashCodeAreRefusedButRepeatsAreNot() {
        List<String> colliding = names(
                2_000, i -> Integer.toBinaryString(4_096 + i).replace("0", "Aa").replace("1", "BB"));

        assertThat(accepts(new DescribeGroupsRequestData().setGroups(colliding)))
                .isFalse();
        assertThat(accepts(new DescribeGroupsRequestData().setGroups(names(2_000, i -> colliding.get(i % 2)))))
                .isTrue();
    }

    @Test
    void namesOutsideAsciiHaveTheHashCodeOfTheirString() {
        String name = "aé鏡" + Character.toString(0x1F600);
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);

        assertThat(HashKey.ofText(Unpooled.wrappedBuffer(bytes), 0, bytes.length))
                .isEqualTo(name.hashCode());
    }

    @Test
    void anOversizedResponseClosesTheConnection() {
        Request request = send(describe(1), false);
        request.release();
        var group = new DescribeGroupsResponseData.DescribedGroup().setGroupId("g".repeat(30_000));

        var written = channel.writeAndFlush(
                new Response(request, new DescribeGroupsResponseData().setGroups(Collections.nCopies(3_000, group))));

        assertThat(written.cause()).isInstanceOf(MalformedFrame.class);
        assertThat(channel.isOpen()).isFalse();
    }
}
