namespace Pipeline.Features.Pay.Rates;

/// <summary>The currencies of ISO 4217 by their minor units. .NET has no such list without culture data.</summary>
static class Currencies
{
    const string NoDecimals = "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX VND VUV XAF XOF XPF",
        ThreeDecimals = "BHD IQD JOD KWD LYD OMR TND";

    const string TwoDecimals = """
        AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BMD BND BOB BRL BSD BTN BWP BYN BZD CAD CDF CHF CNY
        COP CRC CUC CUP CVE CZK DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GTQ GYD HKD HNL HRK HTG HUF
        IDR ILS INR IRR JMD KES KGS KHR KPW KYD KZT LAK LBP LKR LRD LSL MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK
        MXN MYR MZN NAD NGN NIO NOK NPR NZD PAB PEN PGK PHP PKR PLN QAR RON RSD RUB SAR SBD SCR SDG SEK SGD SHP SLE
        SLL SOS SRD SSP STN SVC SYP SZL THB TJS TMT TOP TRY TTD TWD TZS UAH USD UYU UZS VED VES WST XCD XCG YER ZAR
        ZMW ZWG ZWL
        """;

    public static IReadOnlyDictionary<string, int> Decimals { get; } =
        (
            from list in new[]
            {
                (Codes: NoDecimals, Decimals: 0),
                (Codes: TwoDecimals, Decimals: 2),
                (Codes: ThreeDecimals, Decimals: 3),
            }
            from code in list.Codes.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)
            select (code, list.Decimals)
        ).ToDictionary();
}
