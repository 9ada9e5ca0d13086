/** The settings of groups. The package keeps its name because a released signature of {@code BrokerConfig} has it. */
package io.kagami.broker.core.group;
