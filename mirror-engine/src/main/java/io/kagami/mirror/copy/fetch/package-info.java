/**
 * Fetches batches, validates them and appends them unchanged (KIP-1279's MirrorFetcherThread).
 *
 * <p>{@code FetchPipeline} is the entry point. {@code FetcherPool} assigns each partition to a {@code SourceFetcher}, which owns one connection and fetch
 * session. {@code FetchResponseHandler} validates and appends the batches, and reports events to the {@code PartitionOwner}.
 */
package io.kagami.mirror.copy.fetch;
