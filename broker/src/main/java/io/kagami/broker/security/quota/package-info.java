/**
 * Enforces client quotas. {@code ClientQuotas} finds the limits of a request, {@code ConnectionQuotas} delays it or the connection's next one,
 * and {@code QuotaBuckets} keeps the balances that connections share.
 */
package io.kagami.broker.security.quota;
