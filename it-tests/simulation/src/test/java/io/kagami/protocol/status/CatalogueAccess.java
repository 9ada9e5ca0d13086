package io.kagami.protocol.status;

/** Gives the simulation the templates of the catalogue. */
public final class CatalogueAccess {
    private CatalogueAccess() {}

    /** The templates of the cause and of its remedy. */
    public static String templates(StatusCode code) {
        return code.template()
                + (code.remedy() == null ? "" : ". " + code.remedy().template());
    }

    public static boolean hasDestructiveStep(Remedy remedy) {
        return !remedy.harmless().equals(remedy.template());
    }
}
