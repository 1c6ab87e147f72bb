namespace Pipeline.Helpers.Samples;

/// <summary>One key in both notations.</summary>
static class PseudonymKey
{
    public const string Hexadecimal = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f",
        Base64 = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
}
