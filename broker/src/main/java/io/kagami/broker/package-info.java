/** The released entry points: {@code Broker}, {@code BrokerConfig} and the server's main class. */
package io.kagami.broker;
