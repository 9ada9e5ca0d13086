/** Metrics, alert rules, the dashboard and the status page. */
package io.kagami.it.monitoring;
