package io.kagami.broker.network.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.TopicRequest;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import org.junit.jupiter.api.Test;

class CallMapperTest {
    @Test
    void optionsAndMarksAreSentInOneListOfNames() throws IOException {
        JsonNode released = new ObjectMapper().readTree("""
                {"topics": ["t"], "exclude": [], "permits": ["ACCEPT_CONFIG", "TO_POINT"]}
                """);
        TopicRequest request = new TopicRequest(
                List.of("t"), List.of(), new LinkedHashSet<>(List.of(Permit.ACCEPT_CONFIG, Mark.TO_POINT)));
        ObjectMapper mapper = CallMapper.MAPPER;
        assertThat(mapper.readTree(mapper.writeValueAsBytes(request))).isEqualTo(released);
        assertThat(mapper.readValue(mapper.writeValueAsBytes(released), TopicRequest.class))
                .isEqualTo(request);
    }

    @Test
    void aPartitionStateIsSentWithItsReleasedFields() throws IOException {
        JsonNode released = new ObjectMapper().readTree("""
                {"phase": "MIRRORING", "stateEpoch": 5, "previous": "MIRRORING", "retryAttempt": 2, "error": null, "recoveryIndex": 5000000000}
                """);
        PartitionState recopied = new PartitionState(Phase.MIRRORING, 5, null, true, false, 2, null, 5_000_000_000L);
        ObjectMapper mapper = CallMapper.MAPPER;

        assertThat(mapper.readTree(mapper.writeValueAsBytes(recopied))).isEqualTo(released);
        assertThat(mapper.readValue(mapper.writeValueAsBytes(released), PartitionState.class))
                .isEqualTo(recopied);
    }
}
