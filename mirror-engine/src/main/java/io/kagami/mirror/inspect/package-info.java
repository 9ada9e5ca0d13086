/** The commands that change nothing: describe, plan, check and verify. */
package io.kagami.mirror.inspect;
