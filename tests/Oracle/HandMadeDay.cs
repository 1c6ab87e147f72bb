namespace Pipeline.Oracle;

/// <summary>
/// One day written by hand, with every metric worked out by hand in <c>HandMadeDay.Answers.cs</c> and
/// <c>HandMadeDay.Filters.cs</c>. Two users, anna and bo, work in two projects, alpha and beta. Slots are numbered from
/// 09:00:00 (slot 0) in steps of 10 s: 10:00:00 is slot 360, 11:00:00 slot 720, 12:00:00 slot 1080, 14:00:00 slot 1800,
/// midnight slot 5400.
/// </summary>
public static partial class HandMadeDay
{
    /// <summary>The UTC day. One event occurs five seconds after it, and its duration extends back into it.</summary>
    public static Window Day { get; } = Window.Of($"{EventFactory.Date}T00:00:00Z", "2024-05-07T00:00:00Z");

    static readonly EventFactory AnnaAtAlpha = new("anna", "alpha", tool: "brush");
    static readonly EventFactory AnnaAtBeta = new("anna", "beta", batchTool: "pen");
    static readonly EventFactory BoAtAlpha = new("bo", "alpha", tool: "brush");
    static readonly EventFactory BoAtBeta = new("bo", "beta");

    public static IReadOnlyList<TraceEvent> Events { get; } =
    [.. OfAnnaInAlpha(), .. OfAnnaInBeta(), .. OfBoInAlpha(), .. OfBoInBeta()];

    /// <summary>19 events.</summary>
    static IEnumerable<TraceEvent> OfAnnaInAlpha() =>
        [
            // The first active range: slots 0–17.
            AnnaAtAlpha.Tool("09:00:05", "load", 2000), // 09:00:03–05: slot 0.
            AnnaAtAlpha.Task("09:00:10", "start", "t1"), // No duration: only slot 1.
            AnnaAtAlpha.Annotation("09:00:20", "create", 5000, on: "o1", source: "model"), // 09:00:15–20: slots 1, 2. o1's first completion: bo's is at the same instant, but "anna" < "bo".
            AnnaAtAlpha.Performance("09:00:30", fps: 60), // Slot 3, session time only.
            AnnaAtAlpha.Annotation("09:01:00", "update", 3000, on: "o1"), // 09:00:57–: slots 5, 6. Changes o1 after its completion, but before its first save.
            AnnaAtAlpha.Annotation("09:01:10", "save", 1000, on: "o1"), // 09:01:09–: slots 6, 7. o1's first save.
            AnnaAtAlpha.Annotation("09:02:50", "create", 0, on: "o2", source: "manual"), // Slot 17: exactly 100 s after slot 7, so slots 8–16 are active. A duration of 0 gives no time per object.
            // The second active range, which is separate only if beta is ignored: slots 28–45.
            AnnaAtAlpha.Tool("09:04:40", "undo", 0), // Slot 28: 110 s after slot 17, so slots 18–27 are not active.
            AnnaAtAlpha.Annotation("09:05:00", "delete", 1500, on: "o2"), // 09:04:58.5–: slots 29, 30. o2 is deleted again.
            AnnaAtAlpha.Tool("09:05:30", "save", 400, success: false), // 09:05:29.6–: slots 32, 33. Counts in save_success_rate and save_p50_ms.
            AnnaAtAlpha.Tool("09:06:00", "frame_switch", 800), // 09:05:59.2–: slots 35, 36.
            AnnaAtAlpha.Error("09:06:30"), // Slot 39, session time only.
            AnnaAtAlpha.Annotation("09:07:00", "complete", 4000, source: "manual", kind: "polygon"), // 09:06:56–: slots 41, 42. Without an object, it's a separate completion and isn't in the assist rate.
            AnnaAtAlpha.Task("09:07:30", "submit", "t1"), // Slot 45. t1's only submit.
            AnnaAtAlpha.Click("09:37:30"), // Slot 225: exactly 30 min after slot 45, so the session continues. An isolated active slot.
            // A second session: slots 406–410.
            AnnaAtAlpha.Annotation("10:07:40", "update", 1_800_001, on: "o1", success: false), // Only slot 406, because its duration is an outlier. 30 min 10 s after slot 225. Changes o1 after its save, although it failed.
            AnnaAtAlpha.Task("10:08:00", "modify", "t1"), // Slot 408. t1 is not a first pass.
            AnnaAtAlpha.Computation("10:08:20"), // Slot 410, session time only.
            // A third session: slots 1083, 1084.
            AnnaAtAlpha.Annotation("12:00:40", "modify", 250, on: "o4", kind: "polygon", with: "wand"), // 12:00:39.75–: slots 1083, 1084. Changes bo's o4 after its completion and its save.
        ];

    /// <summary>4 events.</summary>
    static IEnumerable<TraceEvent> OfAnnaInBeta() =>
        [
            AnnaAtBeta.Annotation("09:03:00", "create", 6000, on: "o1", source: "model", kind: "text"), // 09:02:54–: slots 17, 18. Beta's o1 is not alpha's. With alpha, slot 18 is 100 s from 28.
            AnnaAtBeta.Annotation("11:00:00", "save", 2000, on: "o1", kind: "text"), // 10:59:58–: slots 719, 720.
            AnnaAtBeta.Annotation("11:00:00", "update", 0, on: "o1", kind: "text"), // Slot 720. Simultaneous with the save, so not after it, but after the completion.
            AnnaAtBeta.Performance("11:00:10", fps: 30), // Slot 721, session time only.
        ];

    /// <summary>19 events, one of them twice.</summary>
    static IEnumerable<TraceEvent> OfBoInAlpha()
    {
        var completesT3 = BoAtAlpha.Task("09:12:10", "complete", "t3");
        return
        [
            BoAtAlpha.Annotation("09:00:20", "complete", 7000, on: "o1", source: "manual"), // 09:00:13–: slots 1, 2. The object counts for anna, but this duration is still a time per object.
            // An active range in the same session: slots 59–90.
            BoAtAlpha.Annotation("09:10:00", "create", 8000, on: "o3", source: "manual"), // 09:09:52–: slots 59, 60.
            BoAtAlpha.Annotation("09:10:30", "save", 500, on: "o3"), // 09:10:29.5–: slots 62, 63. o3 is never changed afterward.
            BoAtAlpha.Annotation("09:11:00", "save", 500, on: "o3", success: false), // 09:10:59.5–: slots 65, 66.
            BoAtAlpha.Task("09:12:00", "submit", "t2", ms: 60_000), // Only slot 72, because a task's duration may span a whole session.
            completesT3, // Slot 73. An item that is never submitted.
            completesT3, // A duplicate, which doesn't count.
            BoAtAlpha.Task("09:12:50", "modify", "t4"), // Slot 77. This is before t4's submit, so t4 is still a first pass.
            BoAtAlpha.Task("09:13:00", "submit", "t2"), // Slot 78. The second submit of t2, so t2 is not a first pass.
            BoAtAlpha.Task("09:13:10", "submit", "t4"), // Slot 79.
            BoAtAlpha.Performance("09:14:00", fps: null), // Slot 84, session time only. It counts as the session's performance event even without fps.
            BoAtAlpha.Performance("09:14:10", fps: 1_000_001), // Slot 85, session time only. The frame rate is out of range.
            BoAtAlpha.Tool("09:14:30", "load", -5), // Only slot 87, because it's an outlier.
            BoAtAlpha.Tool("09:15:00", "load", 3000), // 09:14:57–: slots 89, 90.
            // A second session: slots 1079–1101.
            BoAtAlpha
                .Annotation("13:00:10", "create", 12_000, on: "o4", source: "model", kind: "polygon", with: "wand")
                .Received("12:00:15", sent: "13:00:15"), // The sender's clock is an hour fast: 5 s old when sent, so it happened at 12:00:10. 11:59:58–: slots 1079–1081.
            BoAtAlpha
                .Annotation("12:00:30", "save", 0, on: "o4", kind: "polygon", with: "wand")
                .Received("12:00:31", sent: "12:00:30.500"), // Slot 1083. Delivered in 500 ms.
            BoAtAlpha.Error("12:01:00").Received("12:06:00.001"), // Slot 1086, session time only. Late by a millisecond.
            BoAtAlpha.Annotation("12:02:00", "delete", 20_000, on: "o5").Received("12:07:00"), // 12:01:40–: slots 1090–1092. Five minutes is not late. o5 was never added, so it isn't subtracted.
            BoAtAlpha
                .Annotation("12:03:00", "create", 2000, on: "o6", success: false)
                .Received("12:03:01", sent: "12:03:00"), // 12:02:58–: slots 1097, 1098. Completes nothing. Delivered in 1,000 ms.
            BoAtAlpha.Annotation("12:03:30", "create", 3000, on: "o6"), // 12:03:27–: slots 1100, 1101. Without a source, it isn't in the assist rate.
        ];
    }

    /// <summary>3 events on the day, one on the next.</summary>
    static IEnumerable<TraceEvent> OfBoInBeta() =>
        [
            BoAtBeta.Annotation("13:59:40", "create", 1000, on: "o2", source: "manual", kind: "text"), // 13:59:39–: slots 1797, 1798.
            BoAtBeta.Annotation("13:59:50", "save", 0, on: "o2", kind: "text"), // Slot 1799.
            BoAtBeta.Annotation("14:00:00", "complete", 9000, on: "o1", source: "imported", kind: "text"), // 13:59:51–: slots 1799, 1800. o1 was completed by anna.
            BoAtBeta.Annotation("2024-05-07T00:00:05", "delete", 10_000, on: "o2", kind: "text"), // 23:59:55–: slots 5399 and, of the next day, 5400. Reworks o2, which counts on the day of its save.
        ];
}
