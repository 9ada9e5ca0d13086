package io.kagami.mirror.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.ports.LocalCluster.Refused;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class OpenRequestsTest {
    @Test
    void requestsThatAreOpenAtTheCloseOrArriveLaterFailWithARetriableError() {
        OpenRequests requests = new OpenRequests();
        CompletableFuture<String> completed = new CompletableFuture<>();
        CompletableFuture<String> open = new CompletableFuture<>();
        CompletableFuture<String> late = new CompletableFuture<>();
        requests.add(completed);
        requests.add(open);
        completed.complete("done");
        assertThat(open).isNotDone();
        requests.close();
        requests.add(late);
        assertThat(completed).isCompletedWithValue("done");
        for (CompletableFuture<String> response : List.of(open, late)) {
            assertThat(response.handle((value, failure) -> ((Refused) failure).errorCode()))
                    .isCompletedWithValue(Errors.COORDINATOR_NOT_AVAILABLE.code());
        }
    }
}
