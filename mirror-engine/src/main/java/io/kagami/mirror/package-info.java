/**
 * The mirror engine: its facade {@link io.kagami.mirror.MirrorEngine}, its configuration, and the loop and context that a mirror's components share.
 *
 * <p>Imports go down this list: {@code runtime}, {@code coordinator}, {@code sync}, {@code leader}, {@code align}, {@code fetch}, {@code source},
 * {@code status}, this package, {@code credentials}, {@code ports}, {@code core}.
 */
package io.kagami.mirror;
