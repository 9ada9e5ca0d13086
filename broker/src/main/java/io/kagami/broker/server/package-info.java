/** Wires the features together: handlers, health, dynamic configs, and the order of shutdown. */
package io.kagami.broker.server;
