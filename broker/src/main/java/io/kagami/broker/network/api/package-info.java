/** The handler contract, and the types that the handlers of all features share. */
package io.kagami.broker.network.api;
