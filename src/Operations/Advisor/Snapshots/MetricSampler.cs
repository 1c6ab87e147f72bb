using System.Diagnostics.Metrics;
using System.Runtime.InteropServices;

namespace Pipeline.Operations.Advisor.Snapshots;

/// <summary>One series of a metric during an interval.</summary>
/// <param name="Label">The value of the first label that was asked for, or an empty string.</param>
/// <param name="Value">A gauge's value, a counter's increase or the sum of a histogram.</param>
/// <param name="Count">The number of a histogram's measurements.</param>
/// <param name="Over10">How many of them were greater than 10.</param>
readonly record struct Sample(string Label, string SecondLabel, double Value, long Count, long Over10, long Over60);

/// <summary>Listens to some of this host's own metrics, and returns what they measured since the last call.</summary>
sealed class MetricSampler : IDisposable
{
    readonly MeterListener _listener = new();
    readonly List<Metric> _metrics = [];

    /// <param name="wanted">The names of instruments, each with at most two labels to keep.</param>
    public MetricSampler(IMeterFactory meters, IReadOnlyDictionary<string, string[]> wanted)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            // A listener also hears other hosts in the same process.
            if (instrument.Meter.Scope != meters || !wanted.TryGetValue(instrument.Name, out var labels))
                return;
            var metric = new Metric(instrument, labels);
            lock (_metrics)
                _metrics.Add(metric);
            listener.EnableMeasurementEvents(instrument, metric);
        };
        _listener.SetMeasurementEventCallback<int>((_, value, tags, metric) => ((Metric)metric!).Add(value, tags));
        _listener.SetMeasurementEventCallback<long>((_, value, tags, metric) => ((Metric)metric!).Add(value, tags));
        _listener.SetMeasurementEventCallback<double>((_, value, tags, metric) => ((Metric)metric!).Add(value, tags));
        _listener.Start();
    }

    /// <returns>The samples, by the name of their instrument.</returns>
    public ILookup<string, Sample> Take()
    {
        _listener.RecordObservableInstruments();
        lock (_metrics)
            return _metrics
                .SelectMany(metric => metric.Take(), (metric, sample) => (metric.Name, sample))
                .ToLookup(m => m.Name, m => m.sample);
    }

    public void Dispose() => _listener.Dispose();

    sealed class Metric(Instrument instrument, string[] labels)
    {
        readonly Lock _sync = new();
        Dictionary<(string, string), (double Sum, long Count, long Over10, long Over60)> _series = [],
            _before = [];

        public string Name => instrument.Name;

        public void Add(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var key = (LabelValue(0, tags), LabelValue(1, tags));
            lock (_sync)
            {
                ref var s = ref CollectionsMarshal.GetValueRefOrAddDefault(_series, key, out _);
                s = (s.Sum + value, s.Count + 1, s.Over10 + (value > 10 ? 1 : 0), s.Over60 + (value > 60 ? 1 : 0));
            }
        }

        public List<Sample> Take()
        {
            var before = _before;
            lock (_sync)
                (_before, _series) = (_series, []);
            var isTotal = instrument is ObservableCounter<double> or ObservableCounter<long>;
            return
            [
                .. from series in _before
                let now = series.Value
                let earlier = isTotal ? before.GetValueOrDefault(series.Key).Sum : 0
                // A total starts again at 0 when its partition is reassigned.
                let value = now.Sum >= earlier ? now.Sum - earlier : now.Sum
                select new Sample(series.Key.Item1, series.Key.Item2, value, now.Count, now.Over10, now.Over60),
            ];
        }

        string LabelValue(int index, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (index < labels.Length)
                foreach (var tag in tags)
                    if (tag.Key == labels[index])
                        return tag.Value as string ?? "";
            return "";
        }
    }
}
