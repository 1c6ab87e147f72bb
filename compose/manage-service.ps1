#!/usr/bin/env pwsh
# Manages Pipeline in Docker Compose. manage-service does the same in Bash, so change both.
# It must run in Windows PowerShell 5.1, which reads this file as ANSI, so use only ASCII.

# With 'Stop', version 5.1 would treat Docker's progress messages as errors.
$ErrorActionPreference = 'Continue'
$commands = 'start', 'stop', 'restart', 'status', 'logs', 'health', 'rebuild', 'clean'
$usage = @'
Usage: manage-service [-f FILE]... [--env-file FILE]... [COMMAND]

  start [SERVICE...]     Start, apply changed settings and wait until healthy
  stop [SERVICE...]      Stop, and keep the data
  restart [SERVICE...]   Stop, then start
  status                 List the containers
  logs [SERVICE...]      Show the last 100 lines of each log. Accepts --follow and --tail N.
  health                 Check that every service runs and that the hosts are ready
  rebuild                Build the image, then replace the processors, then the rest
  clean [--yes]          Delete the containers and all data, after confirmation

Without a command, it shows a menu. It reads compose/.env and compose/compose.override.yaml if they exist.
-f adds an override file, and --env-file adds a file of variables.
Exit codes: 0 success, 1 failed or unhealthy, 2 incorrect usage, 3 no container engine.
'@

# Ends the current command. Invoke-Action catches the exception, so that the menu continues.
function Exit-Action([int] $Code, [string] $Message) {
    if ($Message) { [Console]::Error.WriteLine($Message) }
    $script:result = $Code
    throw [OperationCanceledException]::new()
}

function Invoke-Docker([string[]] $Words) {
    docker @Words
    if ($LASTEXITCODE -ne 0) { Exit-Action 1 }
}

function Invoke-Compose([string[]] $Words) { Invoke-Docker (@('compose') + $options + $Words) }

# Selects containers by project name, which includes those of override files that weren't passed this time.
function Invoke-Project([string[]] $Words) { Invoke-Docker (@('compose', '-p', $name) + $Words) }

function Assert-Engine {
    $podman = 'For Podman, see "Podman" in docs/install/compose.md.'
    $found = Get-Command docker -ErrorAction Ignore
    if ($found) { docker compose version *> $null }
    if (-not $found -or $LASTEXITCODE -ne 0) {
        Exit-Action 3 "Docker with Compose 2 was not found. Install it from https://docs.docker.com/get-docker/. $podman"
    }
    docker ps -q > $null
    if ($LASTEXITCODE -ne 0) {
        Exit-Action 3 "The container engine doesn't respond. Start Docker, and check that your user may use it. $podman"
    }
}

# Sets $name, and $services to the services that have a restart policy. It reads YAML, because ConvertFrom-Json rejects
# keys that differ only in case, such as http_proxy and HTTP_PROXY.
function Read-Configuration {
    $all = @()
    $inside = $false
    $previous = ''
    foreach ($line in Invoke-Compose 'config') {
        if ($line -match '^name: (.*)') { $script:name = $Matches[1].Trim('"') }
        if ($line -match '^\S') { $inside = $line -eq 'services:' }
        if (-not $inside) { continue }
        if ($line -match '^  (\S+):') {
            $service = @{ Name = $Matches[1].Trim('"'); Role = 'other'; Replicas = 1; Lasting = $false }
            $all += $service
        }
        if ($previous -eq '    command:' -and $line -match '^      - process(ors)?$') { $service.Role = 'processors' }
        if ($previous -eq '    command:' -and $line -eq '      - ingest') { $service.Role = 'ingest' }
        if ($line -match '^    restart:') { $service.Lasting = $true }
        if ($line -match '^(      replicas|    scale): (\d+)$') { $service.Replicas = [int] $Matches[2] }
        $previous = $line
    }
    $script:services = @($all | Where-Object { $_.Lasting })
}

# Windows reserves other blocks of ports from 49152 up at every boot, and the processors can't start if 50051 is in one.
# An installation that has volumes keeps its port, because clients may use it.
function Set-GrpcPort {
    if (($env:OS -ne 'Windows_NT' -and -not $env:WSL_DISTRO_NAME) -or $env:GRPC_PORT) { return }
    $paths = @(@('.env') + $envFiles | Where-Object { Test-Path -LiteralPath $_ })
    if ($paths -and (Select-String -LiteralPath $paths -Pattern '^[^#]*GRPC_PORT')) { return }
    if (Invoke-Docker 'volume', 'ls', '-q', '--filter', "label=com.docker.compose.project=$name") { return }
    Add-Content -LiteralPath .env -Value '', 'GRPC_PORT=15051' -Encoding Ascii -ErrorAction Stop
    if ($envFiles) { $script:options = @('--env-file', '.env') + $options }
    'Windows may reserve port 50051, so gRPC uses port 15051. To change it, edit GRPC_PORT in compose/.env.'
}

# Compose only names a container that failed, so this also shows its log.
function Start-Services([string[]] $Names = @()) {
    Set-GrpcPort
    docker compose @options up -d --wait @Names
    if ($LASTEXITCODE -eq 0) { return }
    Invoke-Project 'ps', '--all', '--format', '{{.Service}} {{.State}} {{.Health}} {{.ExitCode}}' |
        Where-Object { $_ -match ' (restarting|unhealthy) | exited .* [1-9]\d*$' } |
        ForEach-Object { $_.Split(' ')[0] } |
        Sort-Object -Unique |
        ForEach-Object { Invoke-Project 'logs', '--tail', '15', $_ } |
        ForEach-Object { [Console]::Error.WriteLine($_) }
    Exit-Action 1 'Pipeline did not start completely. Fix the error above and run the command again.'
}

function Stop-Services([string[]] $Names) {
    if ($Names) { Invoke-Compose (@('stop') + $Names) } else { Invoke-Project 'stop' }
}

function Test-Health {
    $containers = @(Invoke-Project 'ps', '--format', '{{.Service}} {{.Name}} {{.State}} {{.Health}}')
    $failed = $false
    foreach ($service in $services) {
        $healthy = 0
        foreach ($line in $containers -match "^$([regex]::Escape($service.Name)) \S+ running ?(healthy)?$") {
            # After its start, a host's container stays healthy for as long as the process responds.
            if ($service.Role -ne 'other') {
                docker exec $line.Split(' ')[1] curl -fs --noproxy 127.0.0.1 -m 20 -o /dev/null http://127.0.0.1:8080/health/ready
                if ($LASTEXITCODE -ne 0) { continue }
            }
            $healthy++
        }
        "$($service.Name): $healthy of $($service.Replicas) healthy"
        if ($healthy -lt $service.Replicas) { $failed = $true }
    }
    if ($failed) {
        Exit-Action 1 "Pipeline is not healthy. Run 'manage-service logs SERVICE' for the cause, or 'manage-service start'."
    }
}

# If Ingest were replaced first, it could accept events that the old processors reject.
function Update-Services {
    Invoke-Compose 'build'
    Start-Services @($services | Where-Object { $_.Role -eq 'processors' } | ForEach-Object { $_.Name })
    Start-Services
    # They read their rules only when they start.
    $monitors = @($services | ForEach-Object { $_.Name } | Where-Object { $_ -in 'prometheus', 'alertmanager' })
    if ($monitors) {
        Invoke-Compose (@('restart') + $monitors)
        Start-Services $monitors
    }
}

function Remove-Project([bool] $Confirmed) {
    $label = "label=com.docker.compose.project=$name"
    $items = @(Invoke-Docker 'ps', '--all', '--filter', $label, '--format', '  container {{.Names}}' | Sort-Object) +
        @(Invoke-Docker 'volume', 'ls', '--filter', $label, '--format', '  volume {{.Name}}' | Sort-Object)
    if (-not $items) { return "The project $name has nothing to delete." }
    "This permanently deletes all events, statistics, passwords and keys of the project $name, its network, and:"
    $items
    'It keeps the images and the files on this machine, such as compose/.env and backups.'
    if (-not $Confirmed) {
        if ([Console]::IsInputRedirected) {
            Exit-Action 2 'Nothing was deleted. Without a terminal, confirm with: manage-service clean --yes'
        }
        Write-Host -NoNewline "Type the project's name ($name) to confirm: "
        if ("$([Console]::ReadLine())".Trim() -cne $name) { Exit-Action 1 'Nothing was deleted.' }
    }
    Invoke-Project 'down', '--volumes', '--remove-orphans'
}

function Assert-Usage([string] $Command, [string[]] $Rest) {
    if ($Command -cnotin $commands) { Exit-Action 2 "Unknown command '$Command'. Expected one of: $commands." }
    if ($Command -in 'start', 'stop', 'restart' -and $Rest -like '-*') {
        Exit-Action 2 "$Command accepts service names, but got '$(($Rest -like '-*')[0])'. Put options before the command."
    }
    if ($Command -in 'status', 'health', 'rebuild' -and $Rest) {
        Exit-Action 2 "$Command accepts no arguments, but got '$Rest'. Put options before the command."
    }
    if ($Command -eq 'clean' -and $Rest -and "$Rest" -cne '--yes') {
        Exit-Action 2 "clean accepts only --yes, but got '$Rest'. It always deletes the whole project."
    }
}

function Invoke-Action([string[]] $Words) {
    $rest = @($Words | Select-Object -Skip 1)
    $script:result = 0
    try {
        Assert-Usage $Words[0] $rest
        Assert-Engine
        Read-Configuration
        switch ($Words[0]) {
            'start' { Start-Services $rest }
            'stop' { Stop-Services $rest }
            'restart' { Stop-Services $rest; Start-Services $rest }
            'status' { Invoke-Project 'ps', '--all' }
            'logs' { Invoke-Compose (@('logs', '--tail', '100') + $rest) }
            'health' { Test-Health }
            'rebuild' { Update-Services }
            'clean' { Remove-Project ($rest.Count -gt 0) }
        }
    }
    catch {
        if ($script:result -eq 0) { throw }
    }
}

function Show-Menu {
    while ($true) {
        ''
        1..$commands.Count | ForEach-Object { "  $_) $($commands[$_ - 1])" }
        '  q) quit'
        Write-Host -NoNewline 'Choose a number or a command: '
        $choice = [Console]::ReadLine()
        if ($null -eq $choice) { return '' }
        $choice = $choice.Trim()
        if ($choice -in 'q', 'quit') { return }
        if ($choice -match '^[1-8]$') { $choice = $commands[[int] $choice - 1] }
        if ($choice) { Invoke-Action (-split $choice) }
    }
}

$words = @($args | ForEach-Object { "$_" })
$files = @()
$envFiles = @()
while ($words -and $words[0] -in '-f', '--file', '--env-file') {
    if (-not $words[1] -or -not (Test-Path -LiteralPath $words[1] -PathType Leaf)) {
        [Console]::Error.WriteLine("$($words[0]) needs a file, but '$($words[1])' was not found.")
        exit 2
    }
    $path = Convert-Path -LiteralPath $words[1]
    if ($words[0] -eq '--env-file') { $envFiles += '--env-file', $path } else { $files += '-f', $path }
    $words = @($words | Select-Object -Skip 2)
}
if ($words -and $words[0] -in '-h', '--help', 'help') {
    $usage
    exit 0
}

# In this folder, Compose finds its default files by itself. Options replace the defaults, so they are added again.
Push-Location -LiteralPath $PSScriptRoot
try {
    $options = @()
    if ($files) {
        $options += '-f', 'compose.yaml'
        if (Test-Path compose.override.yaml) { $options += '-f', 'compose.override.yaml' }
    }
    if ($envFiles -and (Test-Path .env)) { $options += '--env-file', '.env' }
    $options += $files + $envFiles

    $script:result = 0
    if ($words.Count -gt 0) { Invoke-Action $words } else { Show-Menu }
}
finally {
    Pop-Location
}
exit $script:result
