import java.util.Map;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.AlterConfigPolicy;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/** Allows no {@code max.message.bytes} above 10 MiB in a topic whose name begins with {@code capped}. */
public class MessageCap implements AlterConfigPolicy, CreateTopicPolicy {
    private static final long BYTES_MAX = 10 << 20;

    @Override
    public void validate(AlterConfigPolicy.RequestMetadata request) {
        check(request.resource().name(), request.configs());
    }

    @Override
    public void validate(CreateTopicPolicy.RequestMetadata request) {
        check(request.topic(), request.configs());
    }

    private static void check(String topic, Map<String, String> configs) {
        String wanted = configs.get("max.message.bytes");
        if (topic.startsWith("capped") && wanted != null && Long.parseLong(wanted) > BYTES_MAX) {
            throw new PolicyViolationException("The limit for max.message.bytes is " + BYTES_MAX);
        }
    }

    @Override
    public void configure(Map<String, ?> configs) {}

    @Override
    public void close() {}
}
