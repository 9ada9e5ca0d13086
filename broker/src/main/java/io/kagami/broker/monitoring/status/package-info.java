/**
 * The read-only status page. {@code StatusPage} checks a request with {@code PageGate}, collects a {@code ClusterStatus} and, through one
 * {@code MirrorPoll} per mirror, a {@code MirrorStatus}, and has {@code StatusHtml} render them.
 */
package io.kagami.broker.monitoring.status;
