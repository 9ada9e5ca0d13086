/**
 * The coordinator's part of pushes, behind {@link io.kagami.mirror.push.coordinator.Pushes}. {@code PushCommand} runs a {@code PushStart} for each topic,
 * which carries out its {@code PushPlan}. {@code HandoverCommand} takes topics through the read-only stages. {@code PushStages} completes every stage that needs no running command.
 */
package io.kagami.mirror.push.coordinator;
