package io.kagami.broker.group.core.classic;

import io.kagami.broker.group.core.record.Protocol;
import java.util.List;

/** What a JoinGroup asks for, once it is checked. */
record JoinAsk(long token, int sessionTimeoutMs, int rebalanceTimeoutMs, List<Protocol> protocols) {}
