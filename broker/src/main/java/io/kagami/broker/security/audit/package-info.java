/** The audit log: one JSON line for each failed login and each security-relevant change. */
package io.kagami.broker.security.audit;
