/**
 * Requests to the source cluster outside the fetch sessions.
 *
 * <p>{@code SourceCluster} pins the cluster id and caches leaders. The other classes each batch one kind of request.
 */
package io.kagami.mirror.source;
