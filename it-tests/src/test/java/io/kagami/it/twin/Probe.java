package io.kagami.it.twin;

/** One kind of question. A probe asks the original when it is made, because an undo or a failback later changes that site. */
interface Probe {
    /** Asks the twin the same, and reports each answer that differs. */
    void judge(Survey twin, Verdict verdict);
}
