using System.Text;
using Pipeline.Features.Imports.Files;

namespace Pipeline.Unit.Tests.Features.Imports.Files;

/// <summary>Tables whose only evidence of their encoding is a few names.</summary>
public sealed class EncodingDetectionTests
{
    const string WesternWords =
        "José,Müller,Zoë,Søren,Hélène,Muñoz,Conceição,Þórður,Jääskeläinen,Größe,Åsa,ÉLODIE,François,O’Brien,Niccolò,"
        + "œuvre,Šimon,à,£20,12€,m²,5°C,n°7,“Straße”,«été»,¿Qué,1½,–,D´Angelo,Acme®,2ª,µs,Ömer,créée,Füße…,• item,€\u00A020";

    public static TheoryData<string, string> Names =>
        new()
        {
            {
                "gb18030",
                "张三,李四,王伟,刘洋,陈静,赵婷婷,黄鑫,李明,周杰,吴昊,孙丽,马超,欧阳娜,朱珺,何芳,林晓彤,A组,3D点云"
            },
            { "big5", "張三,李四,陳怡君,林志豪,王淑芬,黃雅婷,吳家瑋,劉建宏,蔡佩珊,許文,道路標註" },
            { "shift_jis", "田中,佐藤,鈴木,高橋,渡辺,伊藤,山本 さくら,中村,小林,齋藤,アノテーション" },
            { "euc-kr", "김민수,이영희,박지훈,최서연,정우진,강하늘,조은비,윤도현,장미,도로" },
            { "windows-1251", "Иван,Мария,Ольга Петрова,Пётр,Анна,Олег,СИДОРОВ,Олексій,Юлия,дороги,Яна" },
            { "windows-1252", WesternWords },
        };

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Four_names_are_read_correctly_and_fewer_are_never_misread_silently(string encoding, string list)
    {
        var names = list.Split(',');
        List<string> wrong = [];
        for (var count = 1; count <= 8; count++)
        for (var first = 0; first < names.Length; first++)
        {
            var table = Table(names.Concat(names).Skip(first).Take(count));
            var (text, detected) = await ReadAsync(EncodingNames.Find(encoding)!.GetBytes(table));
            if (text != table && (count >= 4 || detected.Warning is null || list == WesternWords))
                wrong.Add($"{count} from {names[first]}: {detected.Name} {detected.Warning?.Reason}");
        }
        Assert.True(wrong.Count == 0, string.Join("; ", wrong));
    }

    [Theory]
    [InlineData("gb18030", "张三,道路标注,李四", true)]
    [InlineData("windows-1251", "Иван,Дороги,Мария", true)]
    [InlineData("windows-1252", "José,Müller", true)]
    [InlineData("windows-1252", "Zoë", true)]
    [InlineData("gb18030", "张三", false)]
    [InlineData("euc-jp", "田中,さくら,佐藤,アノテーション", null)]
    [InlineData("koi8-r", "Иван,Дороги,Мария", null)]
    [InlineData("cp866", "Иван,Дороги,Мария", null)]
    [InlineData("windows-1250", "Łukasz Wiśniewski,Małgorzata", null)]
    [InlineData("windows-1253", "Γιώργος,Μαρία", null)]
    [InlineData("windows-1255", "דוד,שרה,כבישים", null)]
    [InlineData("windows-1256", "محمد,فاطمة,طرق", null)]
    [InlineData("windows-874", "สมชาย,ถนน,ประเสริฐ", null)]
    public async Task The_encoding_is_detected(string encoding, string names, bool? isCertain)
    {
        var table = Table(names.Split(','));
        var (text, detected) = await ReadAsync(EncodingNames.Find(encoding)!.GetBytes(table));
        Assert.Equal((table, encoding), (text, detected.Name));
        if (isCertain is not null)
            Assert.True(isCertain == detected.Warning is null, detected.Warning?.Detail);
    }

    [Theory]
    [InlineData("windows-1250", "Jiří Dvořák")]
    [InlineData("windows-1250", "Michał,Łukasz")]
    [InlineData("windows-1254", "Ayşe Yılmaz,Çağrı")]
    public async Task Names_that_may_be_Western_get_a_warning_with_the_parameter(string encoding, string names)
    {
        var table = Table(names.Split(','));
        var bytes = EncodingNames.Find(encoding)!.GetBytes(table);
        Assert.Contains(
            $"encoding={encoding}",
            (await ReadAsync(bytes)).Encoding.Warning?.Detail,
            StringComparison.Ordinal
        );
        var (text, chosen) = await ReadAsync(bytes, encoding);
        Assert.Equal((table, null), (text, chosen.Warning));
    }

    [Theory]
    [InlineData("Muñoz,Søren,£ph")]
    [InlineData("Muñoz,Søren,ft³")]
    [InlineData("£PH")]
    [InlineData("Zoë,Rate£,Hours¹,[yd³],1¼hrs")]
    public async Task Units_and_footnotes_stay_Western(string words)
    {
        var table = Table(words.Split(','));
        Assert.Equal(table, (await ReadAsync(LegacyEncodings.Windows1252.GetBytes(table))).Text);
    }

    [Fact]
    public async Task A_byte_order_mark_overrides_the_parameter()
    {
        foreach (var encoding in (Encoding[])[Encoding.UTF8, Encoding.Unicode])
            Assert.Equal("张三", (await ReadAsync(encoding.GetBytes("\uFEFF张三"), "GBK")).Text);
    }

    static string Table(IEnumerable<string> names) =>
        "Name,Date,Hours\r\n" + string.Concat(names.Select(name => $"{name},2026/11/16,6\r\n"));

    static async Task<(string Text, DetectedEncoding Encoding)> ReadAsync(byte[] bytes, string? encoding = null)
    {
        var requested = encoding is null ? null : EncodingNames.Find(encoding);
        await using var file = (
            await ImportFile.ReadAsync(new MemoryStream(bytes), 1_000_000, default, requested)
        ).File!;
        using var text = new StreamReader(file.Open());
        return (await text.ReadToEndAsync(), file.TextEncoding!.Value);
    }
}
