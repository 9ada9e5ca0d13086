package io.kagami.it.cutover;

/** The two clusters of a migration. */
enum Side {
    KAFKA,
    KAGAMI
}
