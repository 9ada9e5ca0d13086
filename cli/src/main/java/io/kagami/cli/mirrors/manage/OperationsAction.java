package io.kagami.cli.mirrors.manage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.action.OperationView;
import io.kagami.cli.mirrors.action.OperationWait;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.MirrorOperation;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors operations}: the operations that the mirror remembers. */
@Command(
        name = "operations",
        customSynopsis = "kagami mirrors operations NAME [OPTIONS]",
        description = {"List running and recent operations, such as drains."},
        footer = {"  kagami mirrors operations prod"})
public final class OperationsAction extends MirrorAction {
    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    private String mirror;

    public OperationsAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        try (Wire wire = connect()) {
            List<MirrorOperation> all = OperationWait.describe(wire, mirror, null);
            print(
                    json
                            ? List.of(Json.write(
                                    all.stream().map(OperationView::json).toList()))
                            : OperationView.table(all));
            return ExitCode.DONE;
        }
    }
}
