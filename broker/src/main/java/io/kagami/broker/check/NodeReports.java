package io.kagami.broker.check;

import java.util.List;
import java.util.concurrent.CompletionStage;

/** The call by which a check asks a broker about itself. */
public interface NodeReports {
    record Report(List<NodeFinding> findings) {}

    CompletionStage<Report> report();
}
