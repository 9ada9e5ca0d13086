/** The ACL decision. The package keeps its name because a released signature of {@code BrokerConfig} leads to it. */
package io.kagami.broker.core.security;
