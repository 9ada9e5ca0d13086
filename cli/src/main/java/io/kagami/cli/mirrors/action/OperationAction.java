package io.kagami.cli.mirrors.action;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.MirrorOperation;
import java.util.List;

/** A subcommand that the broker runs as an operation. */
public abstract class OperationAction extends PreviewedAction {
    protected OperationAction(Screen screen, Clusters clusters, PrivateApi api, Change kind) {
        super(screen, clusters, api, kind);
    }

    @Override
    protected MirrorTopicsRequest request(List<String> options) {
        return new MirrorTopicsRequest(
                mirror, selection.topics(), selection.exclude(), options, MirrorOperation.newId(), null, null);
    }

    /** Called once, just before the request is sent. */
    protected OperationView openView() {
        return new OperationView(screen, json, mirror, topic -> true);
    }

    @Override
    protected MirrorResponse send(MirrorTopicsRequest request) {
        try (Wire wire = connect(OperationWait.REQUEST_TIMEOUT)) {
            String id = request.operationId();
            return new OperationWait(mirror, id, this::connect, openView(), suggest("wait", List.of(mirror, id), ""))
                    .run(wire, api, request, screen.err());
        }
    }
}
