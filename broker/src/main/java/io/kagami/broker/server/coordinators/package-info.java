/** FindCoordinator requests, and the wiring of the group and transaction coordinators to their handlers. */
package io.kagami.broker.server.coordinators;
