/** Fixtures that several test packages share: brokers, sources, clients, ports and directories. */
package io.kagami.it.support;
