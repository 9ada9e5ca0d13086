package io.kagami.it.fuzz;

import io.kagami.mirror.config.MirrorKey;
import io.kagami.protocol.Api;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.codec.Messages;
import io.kagami.protocol.codec.PrivateMessages;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** Valid inputs that the fuzzer starts from. */
public final class FuzzSeeds {
    private FuzzSeeds() {}

    /** Writes the seeds of the target {@code args[0]} to the directory {@code args[1]}. */
    public static void main(String[] args) throws IOException {
        List<byte[]> seeds = of(args[0]);
        for (int i = 0; i < seeds.size(); i++) {
            Files.write(Path.of(args[1], "seed-" + i), seeds.get(i));
        }
    }

    static List<byte[]> of(String target) {
        return switch (target) {
            case "frames" ->
                ApiTable.SUPPORTED.stream()
                        .filter(api -> api.visibility() == Api.Visibility.PUBLIC)
                        .flatMap(api -> Stream.of(frame(api.key(), api.min()), frame(api.key(), api.max())))
                        .toList();
            case "mirrors" ->
                Stream.of(MirrorKey.values()).map(FuzzSeeds::createMirror).toList();
            case "batches" ->
                Stream.of(0, 1, 2)
                        .map(magic -> Utils.toArray(MemoryRecords.withRecords(
                                        magic.byteValue(),
                                        Compression.NONE,
                                        new SimpleRecord(1, new byte[3]),
                                        new SimpleRecord(2, new byte[1]))
                                .buffer()))
                        .toList();
            default -> throw new IllegalArgumentException("the target must be frames, mirrors or batches");
        };
    }

    private static byte[] frame(short key, short version) {
        ByteBuf request = FuzzTargets.request(key, version, FuzzTargets.encode(Messages.newRequest(key), version));
        return ByteBufUtil.getBytes(
                Unpooled.buffer().writeByte(6).writeInt(request.readableBytes()).writeBytes(request));
    }

    private static byte[] createMirror(MirrorKey key) {
        Body body = new CreateClusterMirrorRequest(
                "m", Map.of(key.key(), key.type() == ConfigDef.Type.LIST ? "a:1,(b|[c-d]){2,3}.*" : key.fallback()));
        return ByteBufUtil.getBytes(Unpooled.buffer()
                .writeByte(0)
                .writeBytes(FuzzTargets.encode(
                        PrivateMessages.request(PrivateApi.CREATE_CLUSTER_MIRROR, body), (short) 0)));
    }
}
