using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Schedules.AlertingHosts;

namespace Pipeline.Pipeline.Tests.Schedules;

/// <summary>Sends late, missing and silent groups, and computes every state again from the list of events.</summary>
[Slow]
public sealed class SeededAlertTests
{
    const int Rounds = 6,
        Days = 6;

    const string None = "(none)";

    sealed record Sent(string Sensor, int DaysAgo, int Ms);

    /// <summary>A limit on a daily value, of which today and yesterday are recent.</summary>
    sealed class Rule(string input, Func<List<Sent>, int?> measure, int limit)
    {
        readonly HashSet<(string, int)> _reported = [];

        public string Input => input;

        public int Limit => limit;

        /// <param name="before">The events at the previous run, or null if there was none.</param>
        public Dictionary<string, string> Judge(List<Sent> events, List<Sent>? before)
        {
            Dictionary<string, string> states = [];
            foreach (var sensor in events.Select(e => e.Sensor).Distinct())
            {
                int? Value(List<Sent> list, int day) =>
                    measure(list.FindAll(e => (e.Sensor, e.DaysAgo) == (sensor, day)));
                var firing = Enumerable
                    .Range(0, Days)
                    .Where(day => Value(events, day) > limit)
                    .Where(day =>
                        day < 2
                        || before is not null
                            && Value(before, day) != Value(events, day)
                            && !_reported.Contains((sensor, day))
                    )
                    .ToList();
                _reported.UnionWith(firing.Select(day => (sensor, day)));
                states[sensor] =
                    firing.Count > 0 ? "firing"
                    : (Value(events, 0) ?? Value(events, 1)) is null ? "no_data"
                    : "ok";
            }
            return states;
        }
    }

    [Fact]
    public async Task Every_state_of_late_missing_and_silent_groups_matches_an_independent_calculation()
    {
        var random = CurrentTest.NewRandom();
        await using var hosts = await StartAsync();
        // It is about noon in this zone, so no day ends during the test.
        var zone = $"Etc/GMT{DateTime.UtcNow.Hour - 12:+0;-0}";
        Dictionary<string, Rule> rules = new()
        {
            ["slow"] = new("'metric':'max','value':'data.ms'", list => list.Max(e => (int?)e.Ms), 1000),
            ["busy"] = new("'metric':'count'", list => list.Count, 1),
        };
        List<Sent> events = [];
        // A dismissal lasts until an event is newer than the sender's newest.
        Dictionary<string, int> dismissed = [];

        for (var round = 0; round < Rounds; round++)
        {
            List<Sent>? before = round == 0 ? null : [.. events];
            List<Sent> sent = round == 0 ? [new("steady", 0, 1), new("steady", Days - 1, 1)] : [];
            for (var i = random.Next(2) == 0 && round > 0 ? 2 : 14; i > 0; i--)
                sent.Add(
                    new(
                        random.Next(5) == 0 ? None : $"s{random.Next(4 + round)}",
                        random.Next(8) == 0 ? random.Next(2) : random.Next(2, Days),
                        random.Next(3) == 0 ? random.Next(1001, 9000) : random.Next(1, 1001)
                    )
                );
            events.AddRange(sent);
            await hosts.SendAsync(
                sent.Select(e =>
                    Event("frame", 24 * e.DaysAgo, $"'ms':{e.Ms}" + (e.Sensor == None ? "" : $",'sensor':'{e.Sensor}'"))
                )
            );
            foreach (var e in sent.Where(e => e.DaysAgo <= dismissed.GetValueOrDefault(e.Sensor, -1)))
                dismissed.Remove(e.Sensor);
            var senders = events
                .Where(e => e.Sensor != None && !dismissed.ContainsKey(e.Sensor))
                .GroupBy(e => e.Sensor)
                .ToDictionary(same => same.Key, same => same.Min(e => e.DaysAgo));
            var expected = rules.ToDictionary(rule => rule.Key, rule => rule.Value.Judge(events, before));
            expected["stops"] = senders.ToDictionary(s => s.Key, s => s.Value > 0 ? "firing" : "ok");

            foreach (var name in expected.Keys)
                await (round == 0 ? hosts.PutAsync(name, Define(name)) : (Task)hosts.RunAsync(name));
            foreach (var (name, states) in expected)
            {
                var schedule = await hosts.JudgedAsync(name);
                AssertStates($"{name} in round {round}", states, schedule);
                if (round > 0)
                    continue;
                var (_, preview) = await hosts.CallAsync(HttpMethod.Post, "schedules/preview", Define(name));
                Assert.Equal($"{schedule.GetProperty("reason")}", $"{preview.GetProperty("reason")}");
            }

            if (senders.Where(s => s.Value > 0).ToArray() is [_, ..] silent && random.Next(2) == 0)
            {
                var (sensor, daysAgo) = silent[random.Next(silent.Length)];
                dismissed[sensor] = daysAgo;
                await hosts.DismissAsync("stops", $"{{'group':'data.sensor={sensor}'}}");
                expected["stops"].Remove(sensor);
                AssertStates($"dismissal in round {round}", expected["stops"], await hosts.JudgedAsync("stops"));
            }
        }

        JsonNode Define(string name) =>
            Json(
                rules.TryGetValue(name, out var rule)
                    ? $$"""
                    {'algorithm':'threshold','parameters':{'max':{{rule.Limit}} },'cron':'0 0 * * *','time_zone':'{{zone}}',
                     'recent_buckets':1,'input':{'name':'frame','each':'data.sensor','window':'9d','include_current':true,{{rule.Input}} } }
                    """
                    : $$"""{'cron':'{{Rarely}}','input':{'name':'frame','each':'data.sensor','silent_for':'6h'} }"""
            );
    }

    static void AssertStates(string when, Dictionary<string, string> expected, JsonElement schedule)
    {
        var groups = schedule.GetProperty("groups").EnumerateArray();
        Assert.Equal(
            Describe(
                expected.ContainsValue("firing") ? "firing" : "ok",
                expected.Where(group => group.Value != "ok").Select(group => $"data.sensor={group.Key} {group.Value}")
            ),
            Describe(
                $"{schedule.GetProperty("state")}",
                groups.Select(group => $"{group.GetProperty("group")} {group.GetProperty("state")}")
            )
        );

        string[] Describe(string state, IEnumerable<string> notOk) =>
            [$"{when}: {state}", .. notOk.Order(StringComparer.Ordinal)];
    }
}
