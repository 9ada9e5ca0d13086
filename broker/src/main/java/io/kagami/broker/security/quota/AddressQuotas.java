package io.kagami.broker.security.quota;

import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.broker.security.core.QuotaType;
import io.kagami.broker.security.core.QuotaType.Limit;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Limits how often each address may connect (KIP-612). Thread-safe. */
public final class AddressQuotas {
    private final Supplier<SecurityState> state;
    private final QuotaBuckets buckets;

    /** Connections per second. The default has no address. */
    private final Map<Optional<InetAddress>, Double> rates = new HashMap<>();

    private SecurityState indexed = SecurityState.EMPTY;

    public AddressQuotas(Supplier<SecurityState> state, LongSupplier nanos) {
        this.state = state;
        this.buckets = new QuotaBuckets(nanos);
    }

    /** False for a host name. It is not resolved, because the nodes could get different answers. */
    public static boolean canEnforce(QuotaEntity entity) {
        return entity.ip() == null
                || entity.ip().equals(QuotaEntity.DEFAULT)
                || address(entity).isPresent();
    }

    private static Optional<InetAddress> address(QuotaEntity entity) {
        try {
            return Optional.of(InetAddress.ofLiteral(entity.ip()));
        } catch (IllegalArgumentException noAddress) {
            return Optional.empty();
        }
    }

    /** Counts a connection if the quota has room for it. A refused one does not count, so a client that keeps trying gets in. */
    public synchronized boolean admit(InetAddress from) {
        index(state.get());
        Double perSecond = rates.getOrDefault(Optional.of(from), rates.get(Optional.empty()));
        if (perSecond == null) {
            return true;
        }
        Limit limit = new Limit(QuotaType.CONNECTION, new QuotaEntity(null, null, from.getHostAddress()), perSecond);
        boolean within = buckets.charge(limit, 1).afterMs() == 0;
        if (!within) {
            buckets.charge(limit, -1);
        }
        return within;
    }

    /** An IPv6 address has several spellings, so the entities cannot be looked up by their text. */
    @SuppressWarnings("ReferenceEquality") // A change makes another map.
    private void index(SecurityState current) {
        if (current.quotas() != indexed.quotas()) {
            indexed = current;
            rates.clear();
            current.quotas()
                    .forEach((entity, values) -> Optional.ofNullable(values.get(QuotaType.CONNECTION.key()))
                            .ifPresent(rate -> rates.merge(address(entity), Double.parseDouble(rate), Math::min)));
        }
    }
}
