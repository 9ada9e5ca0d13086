package io.kagami.broker.network.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProcedureTest {
    private int next;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "io.kagami.mirror.peer.LeaderCalls",
                "io.kagami.mirror.peer.CoordinatorCalls",
                "io.kagami.broker.network.check.NodeReports",
                "io.kagami.broker.storage.disk.DiskReports",
                "io.kagami.broker.partition.api.fetch.HighWatermarks",
                "io.kagami.broker.mirror.ledger.LedgerCalls",
                "io.kagami.broker.mirror.kept.SavedRangeCalls",
                "io.kagami.broker.mirror.ports.ClusterGroups$GroupCalls",
                "io.kagami.broker.mirror.state.StateCalls",
                "io.kagami.broker.mirror.verify.ReplicaLogs",
                "io.kagami.broker.transaction.TxnAborts$AbortCalls"
            })
    void everyArgumentAndResultArrivesUnchanged(Class<?> api) throws Exception {
        assertThat(api.getMethods()).extracting(Method::getName).doesNotHaveDuplicates();
        for (Method method : api.getMethods()) {
            assertThat(method.getReturnType()).isEqualTo(CompletionStage.class);
            Object[] arguments = samples(method.getGenericParameterTypes());
            Object result = sample(method.getGenericReturnType());

            assertThat(Procedure.of(method).readArguments(Procedure.encode(arguments)))
                    .isEqualTo(arguments);
            assertThat(Procedure.of(method).readResult(Procedure.encode(result)))
                    .isEqualTo(result);
        }
    }

    private Object[] samples(Type[] types) throws ReflectiveOperationException {
        Object[] values = new Object[types.length];
        for (int i = 0; i < types.length; i++) {
            values[i] = sample(types[i]);
        }
        return values;
    }

    private Object sample(Type type) throws ReflectiveOperationException {
        Class<?> raw = (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
        Object[] inner =
                samples(type instanceof ParameterizedType generic ? generic.getActualTypeArguments() : new Type[0]);
        next++;
        return switch (raw.getSimpleName()) {
            case "CompletionStage" -> inner[0];
            case "List" -> List.of(inner[0]);
            case "Set" -> Set.of(inner[0]);
            case "Map" -> Map.of(inner[0], inner[1]);
            case "Optional" -> Optional.of(inner[0]);
            case "Void" -> null;
            case "boolean", "Boolean" -> true;
            case "short" -> (short) next;
            case "int", "Integer" -> next;
            case "long", "Long" -> (long) next;
            case "double" -> next / 3.0;
            case "String" -> "鏡" + next;
            case "Flag" -> Flag.all().get(next % Flag.all().size());
            case "Uuid" -> new Uuid(-next, next);
            case "PartitionState" -> ((EncodedState) sampleRecord(EncodedState.class)).decode();
            case "ByteBuffer" -> ByteBuffer.wrap(new byte[] {1, -1, -2, 4}, 1, 2);
            default -> raw.isEnum() ? raw.getEnumConstants()[next % raw.getEnumConstants().length] : sampleRecord(raw);
        };
    }

    private Object sampleRecord(Class<?> type) throws ReflectiveOperationException {
        assertThat(type.isRecord()).as("%s can be sent", type).isTrue();
        RecordComponent[] components = type.getRecordComponents();
        Constructor<?> constructor = type.getDeclaredConstructor(
                Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
        constructor.setAccessible(true);
        return constructor.newInstance(samples(
                Arrays.stream(components).map(RecordComponent::getGenericType).toArray(Type[]::new)));
    }

    /** A position as format 8 sends it. */
    record UntypedPosition(long offset, int leaderEpoch, String metadata) {}

    @Test
    void aPositionCrossesBetweenReleases() throws Exception {
        for (GroupPosition position :
                List.of(GroupPosition.consumer(5, 2, "m"), ShareState.at(5).toOffset())) {
            UntypedPosition old = new UntypedPosition(5, position.leaderEpoch(), position.metadata());
            assertThat(CallMapper.MAPPER.readValue(Procedure.encode(old).array(), GroupPosition.class))
                    .isEqualTo(position);
            assertThat(CallMapper.MAPPER.readValue(Procedure.encode(position).array(), UntypedPosition.class))
                    .isEqualTo(old);
        }
    }
}
