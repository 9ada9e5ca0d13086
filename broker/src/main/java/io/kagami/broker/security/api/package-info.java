/** Handlers for ACLs, SCRAM credentials and client quotas, and the auditing of mirror requests. */
package io.kagami.broker.security.api;
