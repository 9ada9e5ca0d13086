package io.kagami.broker.security.api;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.SecurityChange.QuotasChanged;
import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.Session;
import io.kagami.broker.security.audit.AuditLog;
import io.kagami.broker.security.audit.SecurityWriter;
import io.kagami.broker.security.core.QuotaType;
import io.kagami.broker.security.quota.AddressQuotas;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Request;
import io.kagami.protocol.client.admin.ClientQuota;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;

/** DescribeClientQuotas and AlterClientQuotas. A quota that Kagami would not enforce is refused. */
final class QuotaHandler {
    private final SecurityWriter security;

    QuotaHandler(SecurityWriter security) {
        this.security = security;
    }

    CompletionStage<ApiMessage> describe(Request request, Session session) {
        DescribeClientQuotasRequestData body = (DescribeClientQuotasRequestData) request.body();
        Set<String> types = new HashSet<>();
        for (ComponentData component : body.components()) {
            if (!ClientQuotaEntity.isValidEntityType(component.entityType())) {
                return completedFuture(ErrorResponses.of(
                        request, Errors.UNSUPPORTED_VERSION, "The entity type must be user, client-id or ip."));
            }
            boolean exact = component.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_EXACT;
            if (!types.add(component.entityType())
                    || exact == (component.match() == null)
                    || component.matchType() < 0
                    || component.matchType() > DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED) {
                return completedFuture(ErrorResponses.of(
                        request,
                        Errors.INVALID_REQUEST,
                        "Filter each entity type once, by an exact name, the default, or any name."));
            }
        }
        if (types.contains(ClientQuotaEntity.IP) && types.size() > 1) {
            return completedFuture(ErrorResponses.of(
                    request, Errors.INVALID_REQUEST, "Filter either by ip, or by user and client-id."));
        }
        DescribeClientQuotasResponseData response = new DescribeClientQuotasResponseData();
        new TreeMap<>(security.state().quotas()).forEach((entity, values) -> {
            Map<String, String> parts = entity.parts();
            if ((!body.strict() || types.equals(parts.keySet()))
                    && body.components().stream()
                            .allMatch(component -> matches(component, parts.get(component.entityType())))) {
                response.entries().add(entry(parts, values));
            }
        });
        return completedFuture(response);
    }

    private static boolean matches(ComponentData component, String name) {
        return name != null
                && switch (component.matchType()) {
                    case DescribeClientQuotasRequest.MATCH_TYPE_EXACT ->
                        !name.equals(QuotaEntity.DEFAULT) && name.equals(component.match());
                    case DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT -> name.equals(QuotaEntity.DEFAULT);
                    default -> true;
                };
    }

    private static DescribeClientQuotasResponseData.EntryData entry(
            Map<String, String> parts, Map<String, String> values) {
        DescribeClientQuotasResponseData.EntryData entry = new DescribeClientQuotasResponseData.EntryData();
        parts.forEach((type, name) -> entry.entity()
                .add(new DescribeClientQuotasResponseData.EntityData()
                        .setEntityType(type)
                        .setEntityName(name.equals(QuotaEntity.DEFAULT) ? null : name)));
        new TreeMap<>(values)
                .forEach((key, value) ->
                        entry.values().add(new ValueData().setKey(key).setValue(Double.parseDouble(value))));
        return entry;
    }

    CompletionStage<ApiMessage> alter(Request request, Session session) {
        AlterClientQuotasRequestData body = (AlterClientQuotasRequestData) request.body();
        if (body.entries().size() > SecurityApis.CHANGES_MAX) {
            return completedFuture(ErrorResponses.of(request, Errors.POLICY_VIOLATION, SecurityApis.TOO_MANY_CHANGES));
        }
        List<CompletableFuture<AlterClientQuotasResponseData.EntryData>> results = new ArrayList<>();
        for (EntryData entry : body.entries()) {
            AlterClientQuotasResponseData.EntryData result = new AlterClientQuotasResponseData.EntryData();
            entry.entity()
                    .forEach(part -> result.entity()
                            .add(new AlterClientQuotasResponseData.EntityData()
                                    .setEntityType(part.entityType())
                                    .setEntityName(part.entityName())));
            results.add(alterEntity(session, entry, body.validateOnly())
                    .thenApply(
                            outcome -> result.setErrorCode(outcome.errorCode()).setErrorMessage(outcome.message())));
        }
        return Tasks.all(results).thenApply(all -> new AlterClientQuotasResponseData().setEntries(all));
    }

    private CompletableFuture<Refusal> alterEntity(Session session, EntryData entry, boolean validateOnly) {
        Map<String, String> parts = new HashMap<>();
        for (EntityData part : entry.entity()) {
            if ("".equals(part.entityName())
                    || parts.put(part.entityType(), Objects.requireNonNullElse(part.entityName(), QuotaEntity.DEFAULT))
                            != null) {
                return invalid("Give each entity type once, with a name that is not empty or as the default.");
            }
        }
        QuotaEntity entity =
                QuotaEntity.of(parts).filter(AddressQuotas::canEnforce).orElse(null);
        if (entity == null) {
            return invalid(
                    parts.keySet().equals(Set.of(ClientQuotaEntity.IP))
                            ? Printable.of(parts.get(ClientQuotaEntity.IP))
                                    + " is not a valid IP address. Give an address, not a host name."
                            : "Quotas apply to a user, a client-id, both of them, or an ip alone.");
        }
        Map<String, String> changes = new HashMap<>();
        for (OpData op : entry.ops()) {
            Optional<QuotaType> type = QuotaType.fromKey(op.key()).filter(known -> known.appliesTo(entity));
            if (type.isEmpty() || changes.containsKey(op.key())) {
                return invalid("Quota " + Printable.of(op.key()) + " is repeated or does not apply to this entity; use "
                        + Stream.of(QuotaType.values())
                                .filter(known -> known.appliesTo(entity))
                                .map(QuotaType::key)
                                .collect(Collectors.joining(", "))
                        + ".");
            }
            if (!op.remove() && !type.get().accepts(op.value())) {
                return invalid("Quota " + op.key() + " cannot be " + op.value()
                        + "; it must be positive, and a rate of bytes or connections must be a whole number.");
            }
            changes.put(op.key(), op.remove() ? null : ClientQuota.text(op.value()));
        }
        QuotasChanged change = new QuotasChanged(entity, changes);
        return SecurityApis.outcome(
                validateOnly ? completedFuture(null) : security.alterQuotas(AuditLog.Actor.of(session), change));
    }

    private static CompletableFuture<Refusal> invalid(String message) {
        return completedFuture(Refusal.of(Errors.INVALID_REQUEST, message));
    }
}
