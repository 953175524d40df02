// SPDX-License-Identifier: MIT
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Waits for one second in several ways. A line for each: "ended", or "early" by its own clock. */
class Waits {
    interface Way {
        void await() throws Exception;
    }

    static void start(Way way) {
        new Thread(() -> {
            long start = System.nanoTime();
            try {
                way.await();
            } catch (Exception error) {
                System.out.println(error);
            }
            System.out.println(System.nanoTime() - start < 1_000_000_000L ? "early" : "ended");
        }).start();
    }

    public static void main(String[] words) {
        start(() -> Thread.sleep(1000));
        start(() -> new LinkedBlockingQueue<String>().poll(1, TimeUnit.SECONDS));
        start(() -> {
            var pool = Executors.newScheduledThreadPool(1);
            pool.schedule(() -> 0, 1, TimeUnit.SECONDS).get();
            pool.shutdown();
        });
    }
}
