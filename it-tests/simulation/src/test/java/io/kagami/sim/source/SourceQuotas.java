package io.kagami.sim.source;

import io.kagami.protocol.client.admin.ClientQuota;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.protocol.Errors;

/** The client quotas that the source describes. It does not enforce them. */
public final class SourceQuotas {
    public final Map<ClientQuota, Double> values = new LinkedHashMap<>();
    public Errors error = Errors.NONE;

    DescribeClientQuotasResponseData describe() {
        var response = new DescribeClientQuotasResponseData().setErrorCode(error.code());
        values.forEach((quota, value) -> {
            var entry = new DescribeClientQuotasResponseData.EntryData();
            quota.entity().forEach((type, name) -> entry.entity()
                    .add(new DescribeClientQuotasResponseData.EntityData()
                            .setEntityType(type)
                            .setEntityName(name.isEmpty() ? null : name)));
            entry.values()
                    .add(new DescribeClientQuotasResponseData.ValueData()
                            .setKey(quota.key())
                            .setValue(value));
            response.entries().add(entry);
        });
        return error == Errors.NONE ? response : response.setEntries(null);
    }
}
