/**
 * Builds, reconfigures and closes the mirrors of this broker (KIP-1279's MirrorMetadataManager).
 *
 * <p>{@code RunningMirrors} gives each mirror a loop and passes requests to it. {@code Mirror} connects one mirror's components.
 */
package io.kagami.mirror.runtime;
