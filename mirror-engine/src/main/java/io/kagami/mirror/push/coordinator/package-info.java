/**
 * The coordinator's part of pushes, behind {@link io.kagami.mirror.push.coordinator.Pushes}. {@code PushCommand} carries out a {@code PushPlan},
 * and {@code HandoverCommand} takes topics through the read-only stages. {@code PushStages} completes every stage that needs no running command.
 */
package io.kagami.mirror.push.coordinator;
