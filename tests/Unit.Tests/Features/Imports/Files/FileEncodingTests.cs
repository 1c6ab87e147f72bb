using System.Text;
using Pipeline.Features.Imports.Files;
using Pipeline.Hosting.Http;

namespace Pipeline.Unit.Tests.Features.Imports.Files;

public sealed class FileEncodingTests
{
    [Theory]
    [InlineData("gb18030", "张三")]
    [InlineData("shift_jis", "田中")]
    [InlineData("windows-1251", "Иван")]
    [InlineData("windows-1250", "Jiří Dvořák")]
    [InlineData("windows-1252", "Zoë")]
    public async Task A_legacy_encoding_is_read_only_if_it_is_named(string encoding, string name)
    {
        // The name comes after several buffers of valid text.
        var table = $"{string.Concat(Enumerable.Repeat("ada,2026-11-16,6\r\n", 20_000))}{name},2026-11-16,6";
        var bytes = EncodingNames.Find(encoding)!.GetBytes(table);

        AssertInvalid("utf-8 in line 20001.", await ReadAsync(bytes));
        Assert.Equal((table, null), await ReadAsync(bytes, encoding));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public async Task A_byte_order_mark_overrides_the_parameter_and_is_as_strict(string encoding)
    {
        var text = $"a\n{new string('张', 50_000)}";
        var bytes = Encoding.GetEncoding(encoding).GetBytes($"\uFEFF{text}");

        Assert.Equal((text, null), await ReadAsync(bytes, "GBK"));
        AssertInvalid("in line 2. Its byte order mark", await ReadAsync(bytes[..^1]));
    }

    [Theory]
    [InlineData("utf-16", "Name\nada")]
    [InlineData("utf-16", "姓名,日期\n张三")]
    [InlineData("utf-16be", "Name\nZoë")]
    public async Task UTF_16_without_a_byte_order_mark_is_read_only_if_it_is_named(string encoding, string text)
    {
        var bytes = EncodingNames.Find(encoding)!.GetBytes(text);

        AssertInvalid("UTF-16", await ReadAsync(bytes));
        AssertInvalid("UTF-16", await ReadAsync(bytes, "windows-1252"));
        Assert.Equal((text, null), await ReadAsync(bytes, encoding));
    }

    [Fact]
    public async Task An_image_is_called_binary() =>
        AssertInvalid("binary", await ReadAsync([0x89, .. "PNG\r\n\u001A\n\0\0\0\rIHDR"u8]));

    static void AssertInvalid(string cause, (string? Text, Problem? Problem) read)
    {
        Assert.Equal(("invalid_encoding", "encoding"), (read.Problem?.Code, read.Problem?.Parameter));
        Assert.Contains(cause, read.Problem!.Detail, StringComparison.Ordinal);
    }

    static async Task<(string? Text, Problem? Problem)> ReadAsync(byte[] bytes, string? encoding = null)
    {
        var requested = encoding is null ? null : EncodingNames.Find(encoding);
        var (file, problem) = await ImportFile.ReadAsync(new MemoryStream(bytes), 1_000_000, default, requested);
        if (file is null)
            return (null, problem);
        await using var _ = file;
        var utf8 = new MemoryStream();
        await file.Open().CopyToAsync(utf8);
        return (Encoding.UTF8.GetString(utf8.ToArray()), null);
    }
}
