/** Keeps its name because a released signature of {@code BrokerConfig} has it. */
package io.kagami.broker.api;
