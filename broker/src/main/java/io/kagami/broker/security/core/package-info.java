/** Authorization and quota decisions, as pure functions of the metadata. */
package io.kagami.broker.security.core;
