/**
 * {@code kagami storage recover}: {@link io.kagami.broker.tools.recover.RecoverCommand} reads the metadata of a stopped voter, probes the old quorum, prints
 * the plan that {@link io.kagami.broker.metadata.core.Recovery} computes, and stores its result as a new quorum.
 */
package io.kagami.broker.tools.recover;
