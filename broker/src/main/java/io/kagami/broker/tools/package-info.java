/** The offline commands of {@code kagami storage}, and the checks of the directories that they share with a start. */
package io.kagami.broker.tools;
