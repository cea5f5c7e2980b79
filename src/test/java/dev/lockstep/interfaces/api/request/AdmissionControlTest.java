package dev.lockstep.interfaces.api.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AdmissionControlTest {
    private final AdmissionControl load = new AdmissionControl();
    private final List<AdmissionControl.Share> shares = new ArrayList<>();

    /// Starts uploads until the limit is reached, and returns the number of uploads that were admitted.
    private int fill(boolean isGuest) {
        for (int uploads = 0; ; uploads++) {
            shares.add(load.share(isGuest));
            try {
                shares.getLast().reserve(AdmissionControl.UPLOAD_BYTES);
            } catch (AdmissionControl.Busy full) {
                return uploads;
            }
        }
    }

    @Test
    void partOfTheRequestCapacityIsReservedForPrivilegedUsers() throws Exception {
        assertThat(fill(true)).isEqualTo(192);
        assertThat(fill(false)).isEqualTo(64);
        load.share(true).reserve(1_000);

        shares.forEach(AdmissionControl.Share::close);

        assertThat(fill(false)).isEqualTo(256);
        assertThat(fill(true)).isZero();
        shares.forEach(AdmissionControl.Share::close);
        assertThat(fill(true)).isEqualTo(192);
    }
}
