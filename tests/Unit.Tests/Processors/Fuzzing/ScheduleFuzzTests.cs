using Pipeline.Analysis.Schedules;
using Pipeline.Contracts.Analysis;
using Pipeline.Helpers.Fuzzing;

namespace Pipeline.Unit.Tests.Processors.Fuzzing;

/// <summary>A schedule file either produces requests that the engine can parse, or is rejected.</summary>
public sealed class ScheduleFuzzTests
{
    static readonly DateTime Due = new(2026, 11, 22, 4, 20, 0, DateTimeKind.Utc);

    [Fact]
    public Task Any_cron_expression_is_parsed_or_throws_FormatException() =>
        Fuzz.TextAsync(
            ["20 4 * * *", "*/15,50 8-18/5 1,15 JAN-MAR MON", "0 0 L * 5", "@daily", "59 23 31 12 0"],
            text =>
            {
                try
                {
                    var last = DueTimes.Parse(text).GetPreviousOccurrence(Due);
                    Assert.True(last is null || last <= Due);
                    return true;
                }
                catch (FormatException)
                {
                    return false;
                }
            }
        );

    [Fact]
    public async Task Any_schedule_file_produces_valid_requests_or_is_rejected()
    {
        var path = Path.GetTempFileName();
        try
        {
            await Fuzz.BytesAsync(
                [
                    """
                    - name: speed
                      algorithm: anomaly_detection
                      parameters: { method: mad, threshold: 2.5, flags: [true, null, "7", 7] }
                      cron: "20 4 * * *"
                      time_zone: Europe/Berlin
                      input: { metric: annotations_per_hour, bucket: day, window: 90d, each: user, least_days: 10 }
                      points: { rows: [scores] }
                    """u8.ToArray(),
                    """
                    - &first
                      name: a
                      algorithm: mean
                      parameters: &same { x: { y: [1] } }
                      cron: "@daily"
                      input: { metric: durations, window: 24h, project_id: p }
                    - name: b
                      algorithm: mean
                      parameters: { z: *same }
                      cron: "0 0 * * 1"
                      priority: high
                      input: { metric: events, window: 24h, user_id: u }
                    """u8.ToArray(),
                ],
                file =>
                {
                    File.WriteAllBytes(path, file);
                    try
                    {
                        var schedules = ScheduleFile.Read(path);
                        foreach (var schedule in schedules)
                            Assert.Null(
                                AnalysisRequestReader.Read(
                                    schedule.Request(new("speed", Due, "p", null)).Request,
                                    out _
                                )
                            );
                        return schedules.Count > 0;
                    }
                    catch (ScheduleException)
                    {
                        return false;
                    }
                },
                inputs: 500
            );
        }
        finally
        {
            File.Delete(path);
        }
    }
}
