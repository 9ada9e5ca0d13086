package io.kagami.broker.network.check;

import java.util.List;
import java.util.concurrent.CompletionStage;

/** The call by which a check asks a broker about itself. */
public interface NodeReports {
    /** @param coordinators null if unknown */
    record Report(List<NodeFinding> findings, CoordinatorLoad coordinators) {}

    CompletionStage<Report> report();
}
