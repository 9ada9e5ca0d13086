package io.kagami.broker.security.auth;

import io.kagami.broker.security.core.LoginOffer;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The call by which a check asks a broker how clients can log in to it. */
public interface LoginOffers {
    CompletionStage<List<LoginOffer>> offers();
}
