using System.Text;

namespace Pipeline.Helpers.Imports;

/// <summary>
/// Generates a table with all kinds of rows, and computes its stated and payable totals minute by minute.
/// </summary>
sealed class RandomTimesheet
{
    public RandomTimesheet(Random random, string project, int rows)
    {
        var text = new StringBuilder("Id,Name,Project,Date,Start,End,Minutes,Boxes,Hours type\n");
        HashSet<(string, int, int)> busy = [];
        Dictionary<(string, int), int> untimed = [];
        for (var id = 1; id <= rows; id++)
        {
            var (name, day) = ($"{project}-{random.Next(3)}", random.Next(1, 5));
            var (start, minutes, boxes) = (
                random.Next(6 * 60, 18 * 60),
                random.Next(1, 240),
                random.Next(3) * random.Next(40)
            );
            var date = $"2026-11-{day:00}";
            var times = $"{start / 60:00}:{start % 60:00},{(start + minutes) / 60:00}:{(start + minutes) % 60:00}";
            switch (id == 1 ? 9 : random.Next(12))
            {
                case 0:
                    text.Append($",Total,,,,,{minutes},{boxes},\n");
                    Rows++;
                    break;
                case 1:
                    Write("#REF!", $"{date},,,{minutes}");
                    break;
                case 2:
                    Write(name, $"someday,,,{minutes}");
                    break;
                case 3:
                    Write(name, $"{date},,,{minutes}", "Vacation");
                    break;
                case 4:
                    minutes += 16 * 60;
                    Write(name, $"{date},,,{minutes}");
                    break;
                case 5 or 6:
                    Write(name, $"{date},,,{minutes}");
                    if (untimed.GetValueOrDefault((name, day)) + minutes is <= 16 * 60 and var sum)
                    {
                        untimed[(name, day)] = sum;
                        Pay(minutes);
                    }
                    break;
                case var kind:
                    for (var copies = kind == 7 ? 2 : 1; copies > 0; copies--)
                        Write(name, kind == 8 ? $"{date},{times}," : $"{date},{times},{minutes}");
                    Pay(Enumerable.Range(start, minutes).Count(minute => busy.Add((name, day, minute))));
                    break;
            }

            void Write(string person, string time, string type = "Regular")
            {
                text.Append($"{id},{person},{project},{time},{boxes},{type}\n");
                (Rows, Minutes, Objects) = (Rows + 1, Minutes + minutes, Objects + boxes);
            }

            void Pay(int paid)
            {
                People.Add(name);
                (PaidRows, PaidMinutes, PaidObjects) = (PaidRows + 1, PaidMinutes + paid, PaidObjects + boxes);
            }
        }
        Text = text.ToString();
    }

    public const string Query = "id=Id&hours_type=Hours type&duration=Minutes&total_rows=skip&time_zone=UTC";

    public string Text { get; }

    public HashSet<string> People { get; } = [];

    public int Rows { get; private set; }

    public int Minutes { get; private set; }

    public int Objects { get; private set; }

    public int PaidRows { get; private set; }

    public int PaidMinutes { get; private set; }

    public int PaidObjects { get; private set; }
}
