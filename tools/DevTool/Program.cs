using System.Globalization;
using Confluent.Kafka;
using Npgsql;

namespace Pipeline.DevTool;

/// <summary>
/// What ./dev needs beyond the shell: the embedded broker, a sender, a reader of the books, a reader of test results.
/// </summary>
static class Program
{
    const string Usage = """
        usage: DevTool COMMAND
          broker       --topics name:partitions,… [--port-file FILE]         run the embedded broker until SIGTERM
          topics       --kafka ADDRESS                                       list the topics and their partition counts
          send-http    --url URL (--file NDJSON [--from N] [--count N] [--batch N] | --body FILE)
          send-topic   --kafka ADDRESS --topic NAME --file NDJSON [--from N] [--count N]
                       [--tenant NAME] [--raw-key KEY]                       with --raw-key, each line is any record in base64
          simulate     [OPTION…]                                             generate simulated annotation work (see --help)
          stats        --url URL --user ID                                   print a user's statistics
          week         --url URL [--postgres URI] [--users N]                summarize the simulated work and check that it is stored
          demo-send    --kafka ADDRESS                                       send the demo's simulated work and print the number of events
          demo-setup   --url URL --postgres URI                              give the simulated people and projects names and plans
          demo-jobs    --kafka ADDRESS --processors-url URL
                       [--has-rabbitmq yes] [--crash-pipe FILE]              run the demo's analysis jobs and print their results
          demo-examples --url URL --kafka ADDRESS                            add alerts, dead letters and a replay
          demo-live    --url URL --kafka ADDRESS                             send two custom events per second until SIGTERM
          report       --postgres URI --kafka ADDRESS [--topic NAME] [--consumer NAME] [--wait-for N] [--timeout-s N]
                       [--influx-url URL --influx-api v1|v2 --influx-bucket NAME --influx-org NAME --influx-token TOKEN
                        --influx-group NAME]                                 wait until N events are stored and none is in flight;
                                                                             fail after --timeout-s seconds without progress
          ping-postgres    --port N [--host ADDRESS]                         exit with code 0 if PostgreSQL accepts connections
          prepare-postgres --port N [--host ADDRESS] [--superuser-password-file FILE] [--password-file FILE]
                       [--rights "SUPERUSER"|"NOSUPERUSER NOCREATEDB"]       create the pipeline role and database; the passwords can
                                                                             also be set in POSTGRES_SUPERUSER_PASSWORD and POSTGRES_PASSWORD
          test-summary FILE…                                                 summarize xunit reports
          coverage     FILE…                                                 print line coverage per assembly from Cobertura reports
        """;

    static async Task<int> Main(string[] args)
    {
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        using var stop = new CancellationTokenSource();
        Console.CancelKeyPress += (_, e) =>
        {
            e.Cancel = true;
            stop.Cancel();
        };
        try
        {
            var arguments = Arguments.Parse(args.Skip(1), args is ["simulate", ..] ? SimulateCommand.Flags : []);
            return args.FirstOrDefault() switch
            {
                "broker" => await EmbeddedBroker.Run(arguments),
                "topics" => TopicList.Run(arguments),
                "send-http" => await HttpSender.Run(arguments, stop.Token),
                "send-topic" => await TopicSender.Run(arguments, stop.Token),
                "simulate" => await SimulateCommand.Run(arguments, stop.Token),
                "stats" => await UserStats.Run(arguments, stop.Token),
                "week" => await DemoCommands.SummarizeAsync(arguments, stop.Token),
                "demo-send" => await DemoCommands.SendAsync(arguments, stop.Token),
                "demo-setup" => await DemoCommands.SetUpAsync(arguments, stop.Token),
                "demo-jobs" => await DemoJobsCommand.RunAsync(arguments, stop.Token),
                "demo-examples" => await DemoCommands.AddExamplesAsync(arguments, stop.Token),
                "demo-live" => await DemoCommands.SendLiveAsync(arguments, stop.Token),
                "report" => await Report.Run(arguments, stop.Token),
                "ping-postgres" => await PingPostgres.Run(arguments, stop.Token),
                "prepare-postgres" => await PreparePostgres.Run(arguments, stop.Token),
                "test-summary" => TestSummary.Run(arguments),
                "coverage" => Coverage.Run(arguments),
                _ => Fail(2, Usage),
            };
        }
        catch (UsageException e)
        {
            // What is wrong comes last, where it is seen.
            return Fail(2, $"{(args[0] == "simulate" ? SimulateCommand.Usage : Usage)}\n\n{e.Message}");
        }
        catch (FailureException e)
        {
            return Fail(1, e.Message);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return 130;
        }
        // What a server or a file answers is not our bug: one line, no trace.
        catch (Exception e)
            when (e
                    is HttpRequestException
                        or IOException
                        or UnauthorizedAccessException
                        or KafkaException
                        or NpgsqlException
                        or OperationCanceledException
            )
        {
            return Fail(1, $"{args.FirstOrDefault()}: {e.Message}");
        }
    }

    static int Fail(int code, string message)
    {
        Console.Error.WriteLine(message);
        return code;
    }
}
