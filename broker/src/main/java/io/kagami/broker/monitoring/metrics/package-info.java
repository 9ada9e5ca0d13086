/** The broker's metrics with their help texts, and the HTTP listener that serves them. */
package io.kagami.broker.monitoring.metrics;
